import { h, part } from "./h.js";
import { age } from "./time.js";
import { badge } from "./parts.js";
import { storageState } from "./storages.js";

function content({ state, time, location }, isSilent) {
  if (state === "Off") return [h("b", "Off"), h("span.aside", "See ", h("code", "lodestone advise"), ".")];
  return [badge(storageState(state, isSilent), isSilent && state === "Stored" ? "Unknown" : state),
    time && h("span", "newest ", age(time, { suffix: " ago" })), location && h("code", location)];
}

/** The controller's own backup: show(backup, isSilent). Users who may not see it get no `backup`. */
export const selfBackup = () => part("section.storage.self", (backup, isSilent) =>
  backup && [h("h2", "The controller's backup"), content(backup, isSilent)]);
