// What follows from a record, but stands in no answer of the API. The controller's records own these rules;
// DashboardRuleTests gives the same cases to both.

/** The incarnation of the backups and the change log that count as the latest; each accepted loss begins a new one. */
export function acceptedIncarnation({ status: { incarnation = "", clusterID, history } = {} }) {
  if (!history?.acceptedTime || history.clusterID !== clusterID) return incarnation;
  return `${incarnation}-accepted-${Math.floor(Date.parse(history.acceptedTime) / 1000)}`;
}

/** The limits that each member is to get; a value of the autopilot counts until a user edits the one in the spec. */
export function appliedResources({ spec = {}, status = {} }) {
  const { settings = {}, declared = {} } = (spec.autopilot && status.autopilot) || {};
  const applied = (name) => (declared[name] === spec.resources?.[name] && settings[name]) || spec.resources?.[name];
  return { memory: applied("memory"), cpu: applied("cpu") };
}

export const isMigrationOver = (phase) => ["Completed", "Failed", "Cancelled", "RolledBack"].includes(phase);

/** The risks for which the cut-over of a migration waits. */
export const openRisks = ({ spec, status }) =>
  (status?.risks ?? []).filter((risk) => !spec.acceptedRisks?.includes(risk.type));

/** Whether the spec of a migration lets a rollback leave writes in the destination. */
export const acceptsLostWrites = ({ spec }) => Boolean(spec.acceptedRisks?.includes("LostWrites"));

/** Whether a rollback waits, because it would lose writes and the spec does not accept that. */
export function isRollbackRefused({ spec, status }) {
  return status?.phase === "Completed" && spec.goal === "RolledBack" && !acceptsLostWrites({ spec })
    && Boolean(status.rollbackLoss) && status.rollbackLoss.writes !== 0;
}

/** Whether the source of a migration follows the destination, or will follow it. */
export function hasWayBack(status) {
  return Boolean(status?.wayBack) && !["Returned", "Broken", "Ended"].includes(status.wayBack.state);
}

export const isRolloutOver = (phase) => ["Completed", "Aborted", "Reverted"].includes(phase);

/** The name of the cluster that a gateway serves; a migration changes the route before the spec. */
export const servedCluster = ({ spec, status }) => status?.route?.cluster ?? spec.clusterRef?.name;

/** The controller stores the status of a gateway at least once a minute; `time` is in milliseconds. */
export const isGatewayStale = ({ status }, time) => time - Date.parse(status?.observedTime) > 180e3;

/** Whether a member's state is unknown, because its URL leads to another member (`MemberStatus.isHidden`). */
export const isHidden = ({ phase, otherMemberAnswers = false }) => phase === "Unreachable" && otherMemberAnswers;

/** A part of a spec that protects, unless `enabled: false` declines it (`Declinable`). */
export const unlessDeclined = (part) => (part?.enabled === false ? undefined : part);

/** The backup policy of a cluster without its declined parts; undefined if it has none. */
export function backupPolicy(spec) {
  const policy = unlessDeclined(spec?.backup);
  return policy && { ...policy, encryption: unlessDeclined(policy.encryption), log: unlessDeclined(policy.log) };
}

/** A text as one argument for a shell (`ShellCommand`). */
function quoted(text) {
  if (/^[\w./:,=@%+-]+$/.test(text)) return text;
  if (!/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}`']/u.test(text)) return `'${text}'`;
  const escaped = (character) =>
    [...new TextEncoder().encode(character)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
  return `$'${text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}`'\\]/gu, escaped)}'`;
}

/** The tag of a command: a value is one argument or a part of one, and a list adds an argument for each element. */
export function shell([start, ...texts], ...values) {
  const add = (line, value) => (Array.isArray(value)
    ? [line.trimEnd(), ...value.map((one) => quoted(String(one)))].join(" ")
    : line + quoted(String(value)));
  return values.reduce((line, value, place) => add(line, value) + texts[place], start);
}
