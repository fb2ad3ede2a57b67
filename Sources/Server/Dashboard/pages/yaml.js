// Writes documents as YAML.

/** A text that no version of YAML reads as anything else. */
const isPlain = (text) => /^[A-Za-z/][\w./:@-]*$/.test(text) && !/^(y|n|yes|no|on|off|true|false|null)$|:$/i.test(text);

function scalar(value) {
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) throw new RangeError("A number is too large for a browser to keep it exact. Use the command with -o yaml.");
  if (typeof value === "string" && isPlain(value)) return value;
  // YAML reads JSON, but some characters that JSON allows end a line in YAML or are not allowed there.
  return JSON.stringify(value).replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

const isBlock = (value) => value !== null && typeof value === "object" && Object.keys(value).length > 0;

function lines(value) {
  if (!isBlock(value)) return [scalar(value)];
  if (Array.isArray(value)) return value.flatMap((item) => lines(item).map((line, i) => `${i ? " " : "-"} ${line}`));
  return Object.entries(value).flatMap(([name, item]) => (isBlock(item) ? [`${scalar(name)}:`, ...lines(item).map((line) => `  ${line}`)] : `${scalar(name)}: ${scalar(item)}`));
}

/** One document. Throws a RangeError for an integer that has lost digits. */
export const yaml = (document) => `${lines(document).join("\n")}\n`;
