// Helpers for writing YAML by hand. The Compose, Swarm and Kubernetes files are meant to be read,
// and need comments and a specific order, so they are not produced by a serializer.
import { escapeControls } from '@corral/kit';

/**
 * Formats a string so that both YAML 1.1 and 1.2 parse it back as the same string, even if it looks
 * like another type.
 */
export function formatScalar(text: string): string {
  const isPlain =
    /^[A-Za-z/](?:[\w./=-]|:(?=[\w/]))*$/.test(text) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(text);
  return isPlain ? text : JSON.stringify(text).replace(unsafeCharPattern, escapeChar);
}

/**
 * Matches characters that JSON.stringify leaves unescaped but that are unsafe in YAML. Some count
 * as line breaks, some are rejected, and some reverse the text direction.
 */
const unsafeCharPattern = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufeff]/g;
const escapeChar = (char: string): string =>
  `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * Formats `text` as YAML comment lines. Escapes control characters, because names in the text may contain
 * terminal escape sequences.
 */
export function formatComment(text: string, indent = ''): string {
  return text
    .split(/\r\n|[\r\n\u0085\u2028\u2029]/)
    .map((line) => `${indent}# ${escapeControls(line)}`.trimEnd())
    .join('\n');
}
