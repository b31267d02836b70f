// URLs have the form #/VIEW/NAME?search=TEXT. A fragment also works in a report, which has no server.
const { useEffect, useState } = preactHooks;

export const href = (view, name = '', search = '') => '#/' + view
  + (name ? '/' + encodeURIComponent(name).replaceAll('%2F', '/') : '')
  + (search ? '?' + new URLSearchParams({ search }) : '');

function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed by hand, with a literal percent sign
  }
}

function parse() {
  const [, view = '', name = '', query] = location.hash.match(/^#\/([^/?]*)\/?([^?]*)(.*)/) ?? [];
  return { view, name: decode(name), search: new URLSearchParams(query).get('search') ?? '' };
}

/** Returns the route, and a function that changes its search without adding to the history. */
export function useRoute() {
  const [route, setRoute] = useState(parse);
  useEffect(() => {
    addEventListener('hashchange', () => setRoute(parse()));
    setRoute(parse());
  }, []);
  return [route, search => {
    setRoute({ ...route, search });
    history.replaceState(null, '', href(route.view, route.name, search));
  }];
}
