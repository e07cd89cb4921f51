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
    // Otherwise keyboard focus would jump to the top when the focused button is removed or disabled.
    if (!focused?.isConnected || focused.matches(':disabled')) around?.focus({ preventScroll: true });
    after();
  };
  draw();
}

export function redraw() {
  if (!isDue) queueMicrotask(draw);
  isDue = true;
}

/** @param {Child} child @returns {(Sketch | string)[]} */
function flat(child) {
  if (Array.isArray(child)) return child.flatMap(flat);
  return [typeof child === 'number' ? String(child) : child || ''];
}

/** @param {Element} parent @param {(Sketch | string)[]} children */
function fill(parent, children) {
  const nodes = [...parent.childNodes];
  children.forEach((child, place) => {
    const old = nodes.at(place);
    const node = update(parent, old, child);
    drawn.set(node, child);
    if (!old) parent.append(node);
    else if (node !== old) old.replaceWith(node);
  });
  for (const rest of nodes.slice(children.length)) rest.remove();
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
