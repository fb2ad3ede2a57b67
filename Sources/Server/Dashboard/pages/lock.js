// Changes are locked until the user unlocks them, for a quarter of an hour.
import { h, part } from "./h.js";
import { span } from "./time.js";

const period = 15 * 60e3;
let end = 0;

export const isLocked = () => Date.now() >= end;
export const unlock = () => { end = Date.now() + period; lock.update(); };
/** Locks changes, also for the next user. */
export const relock = () => { end = 0; lock.update(); };

/** The button that locks and unlocks changes, with the time that is left. */
export const lock = part("span.lock", (isOpen, rest) => h("button.quiet", {
  type: "button", "aria-label": isOpen ? "Lock changes" : "Unlock changes", title: isOpen ? "Lock changes" : "Allow changes from this page for 15 minutes",
  onclick: () => (isOpen ? relock() : unlock()),
}, isOpen ? `Changes unlocked, ${rest}` : "Read only"));

/** Shows the time that is left. */
lock.update = () => lock.show(!isLocked(), isLocked() ? "" : span(Math.ceil((end - Date.now()) / 60e3) * 60e3));
lock.update();
