// The buttons for the changes of a cluster: the frequent ones, and a menu with the others.
import { h, part } from "./h.js";
import { act } from "./propose.js";

const frequent = ["Back up", "Inspect", "Resume", "Wake"];
const groups = [
  ["Trial restore", "Restart", "Move the leader", "Defragment", "Compact", "Disarm alarms"],
  ["Scale", "Upgrade", "Change the quota", "Schedule backups", "Change the endpoints", "Migrate"],
  ["Silence", "End the silence", "Pause", "Hibernate"],
  ["Delete"],
];

/** Creates the buttons; `start` gets the label of the chosen change. */
export function changeButtons(start) {
  const first = part("span.acts", (offers) => offers.map(([label, obstacle]) => act(`${label}…`, obstacle, () => start(label))));
  const rest = part("div.menu.acts", (all) => all.map((offers) => h("div", offers.map(([label, obstacle]) => act(`${label}…`, obstacle, () => choose(label))))));
  const more = h("button", { type: "button", popovertarget: "changes" }, "More changes");
  for (const [name, value] of Object.entries({ popover: "auto", id: "changes", "aria-label": "More changes" })) rest.setAttribute(name, value);
  rest.addEventListener("beforetoggle", () => {
    const { right, bottom } = more.getBoundingClientRect(), zoom = more.currentCSSZoom ?? 1;
    rest.style.setProperty("top", `${(bottom + 4) / zoom}px`);
    rest.style.setProperty("right", `${Math.max(8, innerWidth - right) / zoom}px`);
  });
  /** The closed menu returns the focus to its button, where it is again after the dialog. */
  function choose(label) {
    rest.hidePopover();
    start(label);
  }
  const box = h("div.acts", first, more, rest);
  box.show = (offers) => {
    first.show(offers.filter(([label]) => frequent.includes(label)));
    const others = groups.map((group) => group.flatMap((label) => offers.filter(([one]) => one === label))).filter((group) => group.length);
    more.hidden = !others.length;
    rest.show(others);
  };
  return box;
}
