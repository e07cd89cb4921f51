// Runs user actions, with a confirmation dialog before and a result notice after. Only one action runs at a time, so that a
// double click does not repeat it.

import { messageOf } from './api.js';
import { h, redraw } from './dom.js';
import { button, callout, form, row } from './parts.js';

/** @typedef {Record<string, string>} Values */
/**
 * A dialog. `save` runs while the dialog is still open, so that the user's input is kept if it fails.
 * @typedef {{ title: string, verb: string, content: Child, isRisky?: boolean, save?: (values: Values) => Promise<unknown> }} Question
 */

/** @type {Question & { answer: (values: Values | null) => void, problem?: string } | null} */
let question = null;
/** @type {{ tone: Tone, text: string } | null} */
let notice = null;
let isBusy = false;

/** @param {() => Promise<string | undefined>} step Returns the text of the notice, or nothing if the user cancelled. */
export async function act(step) {
  if (isBusy) return;
  isBusy = true;
  notice = { tone: 'note', text: 'Working…' };
  try {
    const text = await step();
    const said = notice = text ? { tone: 'good', text } : null;
    setTimeout(() => notice === said && dismiss(), 8000);
  } catch (problem) {
    notice = { tone: 'bad', text: messageOf(problem) };
  }
  isBusy = false;
  redraw();
}

/**
 * Shows a dialog. Returns the entered values, or null if the user cancelled.
 * @param {Question} asked
 * @returns {Promise<Values | null>}
 */
export function ask(asked) {
  return new Promise(resolve => {
    let isSaving = false;
    /** @param {Values | null} values */
    async function answer(values) {
      if (isSaving) return;
      try {
        isSaving = true;
        if (values && asked.save) await asked.save(values);
        // Closing the dialog restores the previous focus.
        document.querySelector('dialog')?.close();
        question = null;
        resolve(values);
      } catch (problem) {
        question = { ...asked, answer, problem: messageOf(problem) };
      }
      isSaving = false;
      redraw();
    }
    question = { ...asked, answer };
    redraw();
  });
}

function dismiss() {
  notice = null;
  redraw();
}

export function overlays() {
  const asked = question;
  return [
    h('div.notices', { role: 'status', 'aria-label': 'Result' },
      notice && !asked && h(`div.notice.${notice.tone}`, {}, h('p', {}, notice.text), !isBusy && button('Close', dismiss))),
    asked && h('dialog', { key: asked.title, 'aria-labelledby': 'question', oncancel: () => asked.answer(null) },
      form(asked.answer, { class: 'stack' },
        h('h2', { id: 'question' }, asked.title),
        asked.content,
        asked.problem && h('div', { role: 'alert' }, callout('bad', asked.problem)),
        row(button('Cancel', () => asked.answer(null)), h(asked.isRisky ? 'button.danger' : 'button.primary', {}, asked.verb)))),
  ];
}

export function showQuestion() {
  const dialog = document.querySelector('dialog');
  if (dialog && !dialog.open) dialog.showModal();
}
