// Draws the packets in flight on top of the graph.
import { elements } from '../ui/widgets.js';

const { useEffect, useRef } = preactHooks;
const { canvas } = elements;

const stillness = matchMedia('(prefers-reduced-motion)');

const hasRumor = packet => packet.kind === 'PAYLOAD';

function draw(pen, packet, progress, graph, colors) {
  const [from, to] = [packet.from, packet.to].map(node => graph?.position(String(node)));
  if (!from || !to) return; // the graph is not drawn yet
  const end = packet.isLost ? .6 : 1;
  const at = fraction => [from.x + (to.x - from.x) * fraction, from.y + (to.y - from.y) * fraction];
  const [x, y] = at(stillness.matches ? end : Math.min(end, progress));
  pen.strokeStyle = pen.fillStyle = hasRumor(packet) ? colors.rumor : colors.redundant;
  pen.globalAlpha = (hasRumor(packet) ? 1 : .45) * Math.min(1, 2 - progress); // the trail fades after the arrival
  pen.lineWidth = hasRumor(packet) ? 1.5 : .7;
  pen.beginPath();
  pen.moveTo(...at(hasRumor(packet) || stillness.matches ? 0 : Math.max(0, Math.min(end, progress) - .15)));
  pen.lineTo(x, y);
  pen.stroke();
  pen.beginPath();
  if (packet.isLost && progress >= end) {
    [pen.strokeStyle, pen.lineWidth] = [colors.lost, hasRumor(packet) ? 2.5 : 1];
    for (const side of [-4, 4]) { pen.moveTo(x - 4, y - side); pen.lineTo(x + 4, y + side); }
    pen.stroke();
  } else if (progress < 1) {
    pen.arc(x, y, hasRumor(packet) ? 4 : 2, 0, 2 * Math.PI);
    pen.fill();
  }
}

/** `graph` is the handle of the Graph below. */
export function Packets({ rumor, graph }) {
  const surface = useRef();
  useEffect(() => {
    const style = getComputedStyle(surface.current);
    const colors = { rumor: style.getPropertyValue('--rumor'), redundant: style.getPropertyValue('--dim'), lost: style.getPropertyValue('--bad') };
    const pen = surface.current.getContext('2d');
    const [width, height] = [surface.current.clientWidth, surface.current.clientHeight].map(size => Math.round(size * devicePixelRatio));
    if (surface.current.width !== width || surface.current.height !== height) Object.assign(surface.current, { width, height });
    let frame;
    (function paint() {
      pen.reset();
      if (!rumor?.packets.length) return;
      pen.scale(devicePixelRatio, devicePixelRatio);
      const now = rumor.roundAt(performance.now());
      for (const packet of rumor.packets) {
        const progress = (now - packet.round) / rumor.flight;
        if (progress >= 0 && progress < (hasRumor(packet) ? 2 : 1)) draw(pen, packet, progress, graph.current, colors);
      }
      frame = requestAnimationFrame(paint);
    })();
    return () => cancelAnimationFrame(frame);
  }, [rumor]);
  return canvas({ id: 'packets', ref: surface });
}
