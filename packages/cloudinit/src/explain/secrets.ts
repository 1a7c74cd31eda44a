// Redacts private keys, password hashes, passwords and tokens in text. It works line by line, so
// that the redacted lines can still be counted and compared.

export const redactedText = '(not shown)';

const privateKeyStartPattern = /-----BEGIN [A-Z ]*PRIVATE KEY-----/;
const privateKeyEndPattern = /-----END [A-Z ]*PRIVATE KEY-----/;
/** Matches a password hash in the format of /etc/shadow. (crypt(5)) */
const passwordHashPattern = /\$(?:1|2[abxy]|5|6|7|y|gy|sha1)\$[./A-Za-z0-9$=,+-]{8,}/g;
const secretNamePattern =
  /pass(?:word|wd|phrase)?|secret|token|credentials?|(?:api|access|private)[-_]?key|auth/;
/**
 * Matches assignments such as `DB_PASSWORD=a` and `"auth": "a"`. If only a space separates the name
 * from the value, the value must have at least 12 characters.
 */
const secretAssignmentPattern = new RegExp(
  `((?<![A-Za-z])(?:${secretNamePattern.source})["']?(?:\\s*[:=]\\s*|\\s+(?=["']?\\S{12})))` +
    `(?:"[^"]*"|'[^']*'|[^\\s"',;]+)`,
  'gi',
);
/** Matches command-line flags such as `--password a`, with a value of any length. */
const secretFlagPattern = new RegExp(
  `(\\s--?[\\w-]*(?:${secretNamePattern.source})(?![\\w-]*(?:file|path|dir))[\\w-]*(?:=|\\s+))(?:"[^"]*"|'[^']*'|[^\\s"'-][^\\s"']*)`,
  'gi',
);
const authHeaderPattern = /\b(Bearer|Basic) +[\w.~+/=-]{8,}/g;
const urlPasswordPattern = /(:\/\/[^\s/:@]*:)[^\s/@]+@/g;

/** Redacts the secrets in each line, including private keys that span several lines. */
export function redactLines(lines: readonly string[]): readonly string[] {
  let isInsideKey = false;
  return lines.map((line) => {
    const startsKey = privateKeyStartPattern.test(line);
    const wasInsideKey = isInsideKey;
    isInsideKey = (isInsideKey || startsKey) && !privateKeyEndPattern.test(line);
    if (wasInsideKey && isInsideKey) return redactedText;
    if (startsKey && !isInsideKey)
      return line.replace(/KEY-----.*-----END/, `KEY-----${redactedText}-----END`);
    return wasInsideKey || startsKey ? line : redactSecrets(line);
  });
}

export function redactSecrets(line: string): string {
  return line
    .replace(passwordHashPattern, redactedText)
    .replace(authHeaderPattern, `$1 ${redactedText}`)
    .replace(urlPasswordPattern, `$1${redactedText}@`)
    .replace(secretFlagPattern, `$1${redactedText}`)
    .replace(secretAssignmentPattern, `$1${redactedText}`);
}

export function isSecretName(name: string): boolean {
  return /pass(word|wd|phrase)|secret/i.test(name);
}
