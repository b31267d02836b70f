// The repairs of the CLI as buttons. Like a command, each shows the node's plan first. Without the permission, the commands are shown.
import { api, useResource } from './api.js';
import { elements, h, hint, status } from './widgets.js';

const { useContext, useEffect, useRef, useState } = preactHooks;
const { button, details, dialog, div, form, h2, input, label, li, p, pre, span, summary, ul } = elements;

/*
 * A repair has a `label` for its button, an `effect` that explains it, and a `name`, which is that of its command.
 * `query` has the parameters of its request, and `operands` and `options` those of its command.
 * `fields` are asked for first; `fill` turns their values into more parameters, and a body.
 */
export const forceLeave = names => ({
  label: names.length === 1 ? 'Remove ' + names[0] : 'Remove the ' + names.length + ' failed nodes', name: 'force-leave', query: { member: names }, operands: names,
  effect: 'Rings and writes stop waiting for a node that is removed. Remove only nodes whose processes have ended for good.' });

const Access = preact.createContext();

const quote = text => /^[\w./:,+=-]+$/.test(text) ? text : "'" + text.replaceAll("'", "'\\''") + "'";

function command({ name, operands = [], options = {} }, { address, cluster }) {
  const named = Object.entries({ ...options, addr: address, cluster: cluster !== 'default' && cluster })
    .filter(([, value]) => value).map(([option, value]) => '--' + option + (value === true ? '' : '=' + quote(String(value))));
  const rest = operands.some(operand => operand.startsWith('-')) ? [...named, '--', ...operands.map(quote)] : [...operands.map(quote), ...named];
  return ['grapevine', name, ...rest].join(' ');
}

function send({ name, query, fill }, values, flag) {
  const { body, ...more } = fill?.(values) ?? {};
  const parameters = Object.entries({ ...query, ...more, ...flag && { [flag]: true } }).flatMap(([key, value]) => [value].flat().map(item => [key, item]));
  return api('repairs/' + name.replaceAll(' ', '/') + '?' + new URLSearchParams(parameters), { method: 'POST', body, timeoutMillis: 60000 });
}

const sentence = text => text[0].toUpperCase() + text.slice(1) + '.';

const nextSteps = report => report.nextSteps.map(step => p(status('warning', 'Still to do:'), ' ' + step + '.'));

function result({ report, error, plan }) {
  if (error) return p(status('failed', plan ? 'Not confirmed:' : 'Nothing was changed:'), ' ' + error);
  if (!report.applied) return [p(status('failed', 'Nothing was changed,'), ' because there are risks by now:'), ul(report.risks.map(risk => li(sentence(risk))))];
  return [p(report.failures.length ? status('warning', 'Not confirmed everywhere:') : status('passing', 'Done:'), ' ' + report.plan + '.'),
    ul(report.failures.map(failure => li(sentence(failure)))), nextSteps(report)];
}

/** Goes through the steps `input`, `waiting`, `plan`, `waiting` and `result`. */
function Confirmation({ repair, onClose }) {
  const [state, setState] = useState({ step: repair.fields ? 'input' : 'waiting' });
  const { step, values, plan } = state;
  const box = useRef();
  function ask(known, flag, next) {
    setState({ ...known, step: 'waiting' });
    send(repair, known.values, flag).then(report => setState({ ...known, ...next(report) }), error => setState({ ...known, step: 'result', error: error.message }));
  }
  const preview = values => ask({ values }, 'dry-run', plan => ({ step: 'plan', plan }));
  useEffect(() => {
    box.current.showModal();
    if (!repair.fields) preview();
  }, []);
  // The safe button gets the focus, so that a second Enter carries nothing out.
  useEffect(() => box.current.querySelector(step === 'input' ? 'input' : '.close').focus(), [step]);
  function onSubmit(event) {
    event.preventDefault();
    if (step === 'input') preview(Object.fromEntries(new FormData(event.target)));
    else if (step === 'plan') ask({ values, plan }, plan.risks.length > 0 && 'force', report => ({ step: 'result', report }));
  }
  const isSent = step === 'waiting' && !!plan;
  return dialog({ id: 'repair', ref: box, onClose, onCancel: event => isSent && event.preventDefault(), 'aria-labelledby': 'repair-title' }, form({ onSubmit },
    h2({ id: 'repair-title' }, repair.label),
    hint(repair.effect),
    step === 'input' && repair.fields.map(({ title, ...field }) => label({ class: 'field' }, title, input({ required: true, ...field }))),
    div({ role: 'status' },
      step === 'waiting' && p(isSent ? 'Carrying it out ...' : 'Asking for the plan ...'),
      step === 'plan' && [p(plan.node + ' will ' + plan.plan + '.'), plan.risks.map(risk => p(status('stopped', 'Risk:'), ' ' + risk + '.')), nextSteps(plan)],
      step === 'result' && result(state)),
    step === 'plan' && plan.risks.length > 0 && p(label(input({ type: 'checkbox', required: true }), ' Go on despite the risks')),
    p({ class: 'buttons' },
      button({ type: 'button', class: 'close', 'aria-disabled': isSent, onClick: () => isSent || box.current.close() }, step === 'result' || isSent ? 'Close' : 'Cancel'),
      ['input', 'plan'].includes(step) && button({ class: 'primary' }, step === 'input' ? 'Show the plan' : 'Confirm'))));
}

/** Provides the permission to its children, and holds the dialog, which outlives the row that a repair removes. */
export function RepairScope({ server, children }) {
  const permission = useResource(server?.system === 'Grapevine' && 'repairs', { pollMillis: 10000, affectedBy: event => event.type === 'state' });
  const [repair, open] = useState(null);
  return h(Access.Provider, { value: { server, open, refusal: permission.error || permission.data?.refusal } },
    children, repair && h(Confirmation, { repair, onClose: () => open(null) }));
}

/** Buttons for some repairs, or else their commands. Those that are `inline` in a row of a table have no commands. */
export function Repairs({ repairs, inline }) {
  const { server, open, refusal } = useContext(Access);
  const offered = repairs.filter(Boolean);
  if (refusal === undefined || !offered.length) return null;
  if (!refusal) return span({ class: inline ? 'buttons inline' : 'buttons' },
    offered.map(repair => button({ key: repair.slot ?? repair.name, 'aria-haspopup': 'dialog', 'aria-label': repair.short && repair.label, onClick: () => open(repair) },
      (repair.short ?? repair.label) + '…')));
  return !inline && details({ class: 'commands' }, summary(offered.length === 1 ? offered[0].label : 'Commands'),
    offered.map(repair => [offered.length > 1 && p((repair.short ?? repair.label) + ':'), pre({ class: 'command' }, command(repair, server))]),
    hint('This page cannot do that for you. ' + sentence(refusal)));
}
