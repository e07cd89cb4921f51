// A minimal virtual DOM. Elements are reused, so that focus and typed text survive an update.
// Strings become only text nodes or attribute values, never markup.

const SVG = 'http://www.w3.org/2000/svg';

/** @type {WeakMap<Node, Sketch | string>} */
const drawn = new WeakMap();
let draw = () => {};
let isDue = false;

/**
 * @param {string} name A tag with its classes, as in `p.quiet`.
 * @param {Attributes} attributes `on...` are event handlers, `--...` are CSS variables. A changed `key` recreates the element.
 * @param {...Child} children An absent child keeps its slot, so that its siblings keep their positions.
 * @returns {Sketch}
 */
export function h(name, attributes = {}, ...children) {
  const [tag, ...classes] = name.split('.');
  const all = [...classes, attributes.class].filter(Boolean).join(' ');
  return { tag, attributes: { ...attributes, class: all || undefined }, children: flat(children) };
}

/** @param {Element} root @param {() => Child} render @param {() => void} after */
export function mount(root, render, after) {
  draw = () => {
    isDue = false;
    const focused = document.activeElement;
    const around = focused?.closest('section');
    fill(root, flat(render()));
    // Otherwise keyboard focus would jump to the top when the focused button is removed, disabled or moved.
    if (!focused?.isConnected || focused.matches(':disabled')) around?.focus({ preventScroll: true });
    else if (focused !== document.activeElement && focused instanceof HTMLElement) focused.focus({ preventScroll: true });
    after();
  };
  draw();
}

export function redraw() {
  if (!isDue) queueMicrotask(draw);
  isDue = true;
}

/** @param {Child} child @returns {string} */
export const textOf = child => flat(child).map(part => typeof part === 'string' ? part : textOf(part.children)).join('');

/** @param {Child} child @returns {(Sketch | string)[]} */
function flat(child) {
  if (Array.isArray(child)) return child.flatMap(flat);
  return [typeof child === 'number' ? String(child) : child || ''];
}

/** @param {Element} parent @param {(Sketch | string)[]} children */
function fill(parent, children) {
  const nodes = [...parent.childNodes];
  const reused = children.every(child => keyOf(child) !== undefined) ? matchByKey(nodes, children) : nodes.slice(0, children.length);
  const kept = new Set(reused);
  for (const node of nodes) if (!kept.has(node)) node.remove();
  children.forEach((child, place) => {
    const old = reused.at(place);
    const node = update(parent, old, child);
    drawn.set(node, child);
    if (node !== old) old?.replaceWith(node);
    const present = parent.childNodes.item(place);
    if (present !== node) parent.insertBefore(node, present);
  });
}

/** @param {Sketch | string | undefined} child */
const keyOf = child => typeof child === 'object' ? child.attributes.key : undefined;

/**
 * Finds the node of each entry of a list, so that a focused link or button keeps its target when other entries come and go.
 * @param {ChildNode[]} nodes @param {(Sketch | string)[]} children Those with equal keys are matched in order.
 */
function matchByKey(nodes, children) {
  /** @type {Map<unknown, ChildNode[]>} */
  const unused = new Map(children.map(child => [keyOf(child), []]));
  for (const node of nodes) unused.get(keyOf(drawn.get(node)))?.push(node);
  return children.map(child => unused.get(keyOf(child))?.shift());
}

/** @param {Element} parent @param {Node | undefined} node @param {Sketch | string} next @returns {Node} */
function update(parent, node, next) {
  const last = node && drawn.get(node);
  if (node && last === next) return node;
  if (typeof next === 'string') return new Text(next);
  const stays = typeof last === 'object' && last.tag === next.tag && last.attributes.key === next.attributes.key;
  const element = /** @type {HTMLElement} */ (stays ? node : document.createElementNS(next.tag === 'svg' ? SVG : parent.namespaceURI, next.tag));
  const before = stays ? last.attributes : {};
  for (const name of Object.keys({ ...before, ...next.attributes })) {
    if (name !== 'key' && before[name] !== next.attributes[name]) set(element, name, next.attributes[name]);
  }
  fill(element, next.children);
  return element;
}

/** @param {HTMLElement} element @param {string} name @param {Attributes[string]} value */
function set(element, name, value) {
  // After the user has selected an option, the attribute has no effect, so set the property too.
  if (name === 'selected' && value) Reflect.set(element, name, true);
  if (name.startsWith('on')) {
    Reflect.set(element, name, typeof value !== 'function' ? null : (/** @type {Event} */ event) => {
      value(event);
      redraw();
    });
  } else if (name.startsWith('--')) element.style.setProperty(name, String(value ?? ''));
  else if (value === undefined || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? '' : String(value));
}
