// In the navigation, mdBook opens a group only by its small arrow. Let its title do that too.
document.addEventListener('click', event =>
    event.target.closest('.chapter-link-wrapper > span')?.parentElement.querySelector('.chapter-fold-toggle')?.click());

// Draws the diagrams, as GitHub does, and again when the theme changes. Mermaid is large, so only pages with a diagram load it.
const diagrams = [...document.querySelectorAll('code.language-mermaid')].map(code => ({box: code.parentElement, text: code.textContent}));
if (diagrams.length) {
    let drawnTheme, count = 0;
    const draw = async () => {
        const theme = document.documentElement.matches('.navy, .coal, .ayu') ? 'dark' : 'default';
        if (theme === drawnTheme) return;
        drawnTheme = theme;
        mermaid.initialize({startOnLoad: false, theme});
        for (const {box, text} of diagrams) {
            box.innerHTML = (await mermaid.render('diagram-' + count++, text)).svg;
            box.className = 'diagram';
        }
    };
    const onload = () => {
        draw();
        new MutationObserver(draw).observe(document.documentElement, {attributeFilter: ['class']});
    };
    document.head.append(Object.assign(document.createElement('script'), {src: path_to_root + 'mermaid.min.js', onload}));
}
