// The terms in the nodes' own messages that a new user cannot know, in plain words.
import { elements } from './widgets.js';

const { b, li, ul } = elements;

/** Each has a name, its meaning, and a pattern if the name alone does not find it. */
const TERMS = [
  ['member', 'another word for a node.'],
  ['ring', 'gives each piece of work, named by a key, to one node, its owner. Each group has a ring, which picks the node for each job and lock.'],
  ['exclusive', 'no key ever has two owners. The ring stops instead.'],
  ['voter', 'a node that has a say in who owns which keys. More than half of the voters must reach each other.'],
  ['quorum', 'the number of nodes that must agree. It is more than half, so that only one side of a split network can go on.'],
  ['arbiter', 'a store outside the cluster, such as a database, that decides which nodes of a ring may go on.'],
  ['lease', 'a node\'s permission to do its work, which runs out within seconds unless it is renewed.'],
  ['fencing token', 'a number that grows with each new holder, so that a database can refuse a former one.'],
  ['probe', 'a small message that asks a node whether it is alive: over UDP, over TCP, or through another node, the relay.', /\bprobes?\b| via (udp|tcp|relay)/],
  ['TIMEOUT', 'no answer came in time.', /: TIMEOUT after/],
  ['NACK', 'the relay got no answer either.', /: NACK after/],
  ['REFUSED', 'the host is up, but nothing listens on the port, so the process has probably ended.', /: REFUSED after/],
  ['RESET', 'the connection broke before the answer came.', /: RESET after/],
  ['UNREACHABLE', 'the network has no route to the host.', /: UNREACHABLE after/],
  ['BUSY', 'the host took the connection, but the process did not answer. It is frozen or overloaded, not gone.', /: BUSY after/],
  ['local health', 'how much the reporting node distrusts its own probes, from 0 (not at all) to 8 by default. The higher it is, the longer that node waits for answers.'],
].map(([name, meaning, pattern = new RegExp('\\b' + name + 's?\\b', 'i')]) => ({ name, meaning, pattern }));

/** Explains the terms that occur in these texts; false if there are none. */
export function explain(texts) {
  const used = TERMS.filter(({ pattern }) => texts.some(text => pattern.test(text)));
  return used.length > 0 && ul({ class: 'terms hint', 'aria-label': 'Terms' }, used.map(({ name, meaning }) => li(b(name), ': ' + meaning)));
}
