// Reads the reports that the CLI prints too.
import { useResource } from './api.js';
import { elements } from './widgets.js';

const { useState } = preactHooks;
const { button, p } = elements;

/** Most reports cost a request to every member, so a large cluster is asked less often. */
export function useReport(name, query, members) {
  const pollMillis = 2000 * Math.ceil((members.data?.length || 1) / 50);
  return useResource(name && 'management/' + name + '?' + new URLSearchParams(query), { pollMillis, affectedBy: () => false });
}

/** Returns one page of a report, and the buttons that turn it. A new query starts at the first page. */
export function usePagedReport(name, query, members) {
  const id = JSON.stringify(query);
  const [position, setPosition] = useState({});
  const starts = position.id === id ? position.starts : [''];
  const resource = useReport(name, { ...query, from: starts.at(-1) }, members);
  const next = resource.data?.next;
  return [resource, (next || starts.length > 1) && p({ id: 'pages', class: 'hint' },
    button({ disabled: starts.length === 1, onClick: () => setPosition({ id, starts: starts.slice(0, -1) }) }, 'Previous'),
    ' page ' + starts.length + ' ',
    button({ disabled: !next || next === starts.at(-1), onClick: () => setPosition({ id, starts: [...starts, next] }) }, 'Next'))];
}
