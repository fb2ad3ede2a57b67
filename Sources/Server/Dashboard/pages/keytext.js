// Keys of etcd are bytes. This is how people read and write them, and how requests contain them.
import { h } from "./h.js";

const unprintable = /[\p{C}\p{Zl}\p{Zp}]/u;

/** Bytes as text; if they are not printable text, \xNN stands for each byte that is not printable ASCII. */
export function keyText(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    if (!unprintable.test(text)) return text.replaceAll("\\x", "\\x5cx");
  } catch { /* Other bytes than text are written one by one. */ }
  return [...bytes].map((byte) => (byte >= 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, "0")}`)).join("");
}

/** The text of a key in a command, where a comma separates keys and a hyphen begins an option. */
export const keyArgument = (text) => text.replaceAll(",", "\\x2c").replace(/^-/, "\\x2d");

/** The whole name of a key, which continues on the next line after a slash if it must. */
export const keyName = (text) => h("span.name", text.split(/(?<=\/)/).map((part, i) => [i > 0 && h("wbr"), part]));

/** The bytes of a text in which \xNN is one byte. */
export function keyBytes(text) {
  const parts = text.split(/(\\x[0-9a-f]{2})/i), encoder = new TextEncoder();
  return Uint8Array.from(parts.flatMap((part, i) => (i % 2 ? [parseInt(part.slice(2), 16)] : [...encoder.encode(part)])));
}

/** Bytes in base64url, for requests. */
export function encodeKey(bytes) {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** The bytes of base64 or base64url. */
export const decodeBytes = (text) => Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (c) => c.charCodeAt(0));

/** Bytes as lines of 16, in hexadecimal and as text. */
export function hexLines(bytes, start = 0) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const part = [...bytes.subarray(at, at + 16)];
    const digits = part.map((byte) => byte.toString(16).padStart(2, "0")).join(" ").padEnd(47);
    const text = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".")).join("");
    lines.push(`${(start + at).toString(16).padStart(8, "0")}  ${digits}  ${text}`);
  }
  return lines.join("\n");
}
