// Makes a double click count as one click. Its second click would repeat or undo the first, or hit
// what the first has revealed, such as the button of a question.
//
// The browser counts the clicks, so the system's speed for double clicks applies. A click by a key
// has the count 0. These listeners must come before all others.

const CONTROLS = "button, a, summary, label, [type=checkbox], [type=radio], [role=option]";
const FIELDS = "textarea, input:not([type=checkbox], [type=radio])"; // they may be inside a label
const NEAR_PX = 16; // a phone also counts a quick tap on a neighbouring button
const STEP_MS = 700; // somebody who goes on clicking, as through pictures, gets a step this often

/** @type {MouseEvent | undefined} the last click that counted; it may have been on the last page */
let first;

/** @param {MouseEvent} event */
const controlOf = ({ target }) => (target instanceof Element ? target.closest(CONTROLS) : null);

/** @param {MouseEvent} event */
function isRepeat(event) {
  const { detail, screenX, screenY, timeStamp } = event;
  if (detail < 2 || !first) return detail > 1;
  const isNear = Math.hypot(screenX - first.screenX, screenY - first.screenY) < NEAR_PX;
  const isSame = !!controlOf(event) && controlOf(event) === controlOf(first);
  return (isNear || isSame) && (detail === 2 || timeStamp - first.timeStamp < STEP_MS);
}

/** @param {MouseEvent} event */
function onClick(event) {
  if (isRepeat(event)) {
    event.preventDefault();
    event.stopImmediatePropagation();
  } else if (event.detail) first = event;
}

/** The second press selects a word in a text. After a control, it must not move the focus.
 * @param {MouseEvent} event */
function onPress(event) {
  const target = first?.target;
  const isControl =
    target instanceof Element && target.closest(CONTROLS) && !target.matches(FIELDS);
  if (isControl && isRepeat(event)) event.preventDefault();
}

addEventListener("click", onClick, true);
addEventListener("mousedown", onPress, true);
