// The timeline of a cluster: one lane for each storage, on one scale.
import { h, s, fill, part } from "./h.js";
import { feed } from "./feed.js";
import { stamp } from "./time.js";
import { badge, bytes, count, drawing, num, size, ticks } from "./parts.js";
import { storageState } from "./storages.js";

const isInDoubt = (backup) =>
  backup?.status.conditions?.some((condition) => condition.type === "Consistent" && condition.status === "False");

const markText = ({ backup, revision, time }) =>
  [backup?.metadata.name, `revision ${num(revision)}`, backup && bytes(size(backup.status.size)), stamp(time)]
    .filter(Boolean).join(", ");

function caption({ role, title, location, state, isUnchecked, kept, lock, gaps }, isSilent) {
  const facts = [kept > 0 && `${count(kept, "backup")}${kept > 2 ? " (not all are marked)" : ""}`,
    gaps > 0 && count(gaps, "gap"),
    lock && `${role === "First" ? "" : "the newest backup is "}locked until ${stamp(lock.until)}`];
  return [h("b", title), location && h("code", location), state && badge(storageState(state, isSilent), state),
    isUnchecked && badge("Unknown", "Not checked"), h("span.aside", facts.filter(Boolean).join(", "))];
}

/** A gap has a line through it, so that it does not depend on colour. */
const gapShape = (x, y, width, height, text) => s("g.lost", s("rect", { x, y, width, height }),
  s("path", { d: `M${x} ${y + height / 2}h${width}` }), text && s("title", text));

function legend() {
  const entry = (shape, text) =>
    h("li", s("svg.window", { width: 16, height: 12, "aria-hidden": "true" }, shape), text);
  return h("ul.signs", entry(s("rect.any", { width: 16, height: 12 }), "any point in time"),
    entry(s("path.backup", { d: "M8 0v12" }), "backup"), entry(gapShape(0.5, 0.5, 15, 11), "gap"),
    entry(s("rect.locked", { y: 5, width: 16, height: 3 }), "locked against deletion"));
}

/**
 * `choose` gets the index of a storage, and a time unless that stays.
 * `show` takes { storages, index, time, start, end, proved, isAtRisk }.
 * `proved` is the backup of a passed trial restore.
 */
export function timeline(choose) {
  let view = null;
  let lanes = [];
  const length = () => Math.max(view.end - view.start, 1000);
  const scale = (across) => (time) => 5 + ((time - view.start) / length()) * (across - 10);
  const list = h("div");
  const axis = drawing(22, "Times in UTC", (across) =>
    s("svg", { width: across, height: 22 }, view && ticks(view.start, view.end, scale(across), across, 0)));
  const box = h("div.timeline", list, axis, legend());

  function draw(index, across) {
    const { spans, gaps, marks, lock, first, last } = view.storages[index];
    const x = (time) => Math.round(scale(across)(Math.max(view.start, Math.min(view.end, time))));
    const width = (from, to) => Math.max(3, x(to) - x(from));
    const band = (from, to, name, y = 11, height = 18) =>
      to >= from && s("rect", { class: name, x: x(from), y, width: width(from, to), height });
    const gap = (from, to, text) => gapShape(x(from), 11.5, width(from, to), 17, text);
    return s("svg.window", { width: across, height: 38 },
      band(view.start, view.end, "none"), spans.map((span) => band(span.from, span.to, "any")),
      index === 0 && view.isAtRisk && first <= last && gap(last, view.end, "These changes are not stored."),
      gaps.map((one) => gap(one.from, one.to, one.message)),
      lock && band(Math.min(lock.from, last), last, "locked", 31, 3),
      marks.map((one) => s("path.backup", { class: isInDoubt(one.backup) ? "doubt" : "", d: `M${x(one.time)} 9v20` },
        s("title", markText(one)))),
      marks.filter((one) => one.backup?.metadata.name === view.proved).map((one) =>
        s("path.tested", { d: `M${x(one.time) - 4} 4l3 3 6-6` }, s("title", "A trial restore of this backup passed."))),
      index === view.index && s("path.cursor", { d: `M${x(view.time)} 3v34` }));
  }

  /** A click beside a backup means that backup, unless the time itself can be restored. */
  function point(index, { clientX, currentTarget }) {
    const { left, width } = currentTarget.getBoundingClientRect();
    const { spans, marks } = view.storages[index];
    const pixel = length() / (width - 10);
    const time = view.start + (clientX - left - 5) * pixel;
    const distance = (one) => Math.abs(one.time - time);
    const [near] = marks.filter((one) => distance(one) < 5 * pixel).sort((a, b) => distance(a) - distance(b));
    choose(index, near && !spans.some((span) => span.from <= time && time <= span.to) ? near.time : time);
  }

  /** The arrows move by a hundredth of the timeline, with Shift by a second; Page Up and Down go to the next edge. */
  function move(index, event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const { time, storages: { [index]: { marks, spans, first, last } } } = view;
    const step = event.shiftKey ? 1000 : Math.max(1000, length() / 100);
    const edges = [...marks.map((one) => one.time), ...spans.flatMap((span) => [span.from, span.to])];
    const next = {
      ArrowLeft: time - step, ArrowRight: time + step, Home: first, End: last,
      PageUp: Math.max(...edges.filter((edge) => edge < time)),
      PageDown: Math.min(...edges.filter((edge) => edge > time)),
    }[event.key];
    const neighbour = { ArrowUp: index - 1, ArrowDown: index + 1 }[event.key];
    if (next == null && !lanes[neighbour]) return;
    event.preventDefault();
    if (next == null) lanes[neighbour].picture.focus();
    choose(neighbour ?? index, Number.isFinite(next) ? next : null);
  }

  function lane(index) {
    const picture = drawing(38, "", (across) => draw(index, across));
    picture.setAttribute("role", "slider");
    picture.tabIndex = 0;
    picture.addEventListener("keydown", (event) => move(index, event));
    picture.addEventListener("pointermove", (event) => event.buttons === 1 && point(index, event));
    picture.addEventListener("pointerdown", (event) => {
      event.preventDefault();
      picture.focus({ preventScroll: true, focusVisible: false });
      point(index, event);
    });
    return { picture, head: part("p.storage", caption) };
  }

  box.show = (next) => {
    view = next;
    if (lanes.length !== view.storages.length) {
      lanes = view.storages.map((_, index) => lane(index));
      fill(list, lanes.map(({ head, picture }) => [head, picture]));
    }
    for (const [index, { head, picture }] of lanes.entries()) {
      const { role, title, location, state, isUnchecked, kept, lock, gaps } = view.storages[index];
      head.show({ role, title, location, state, isUnchecked, kept, lock, gaps: gaps.length }, feed.isSilent);
      const [valuemin, valuemax, valuenow] = [view.start, view.end, view.time].map((time) => Math.round(time / 1000));
      const values = { label: `${title}: time to restore`, valuemin, valuemax, valuenow, valuetext: stamp(view.time) };
      for (const [name, value] of Object.entries(values)) picture.setAttribute(`aria-${name}`, value);
      picture.redraw();
    }
    axis.redraw();
  };
  return box;
}
