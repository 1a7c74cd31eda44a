// Redacts private keys, password hashes, passwords and tokens in text. It works line by line, so
// that the redacted lines can still be counted and compared.

export const notShown = '(not shown)';

const keyBegins = /-----BEGIN [A-Z ]*PRIVATE KEY-----/;
const keyEnds = /-----END [A-Z ]*PRIVATE KEY-----/;
/** Matches a password hash in the format of /etc/shadow. (crypt(5)) */
const hash = /\$(?:1|2[abxy]|5|6|7|y|gy|sha1)\$[./A-Za-z0-9$=,+-]{8,}/g;
const secretName =
  /pass(?:word|wd|phrase)?|secret|token|credentials?|(?:api|access|private)[-_]?key|auth/;
/**
 * Matches assignments such as `DB_PASSWORD=a` and `"auth": "a"`. After a space instead of "=" or
 * ":", the value must have at least 12 characters.
 */
const assignment = new RegExp(
  `((?<![A-Za-z])(?:${secretName.source})["']?(?:\\s*[:=]\\s*|\\s+(?=["']?\\S{12})))` +
    `(?:"[^"]*"|'[^']*'|[^\\s"',;]+)`,
  'gi',
);
/** Matches command-line flags such as `--password a`, with a value of any length. */
const option = new RegExp(
  `(\\s--?[\\w-]*(?:${secretName.source})(?![\\w-]*(?:file|path|dir))[\\w-]*(?:=|\\s+))(?:"[^"]*"|'[^']*'|[^\\s"'-][^\\s"']*)`,
  'gi',
);
const bearer = /\b(Bearer|Basic) +[\w.~+/=-]{8,}/g;
const inUrl = /(:\/\/[^\s/:@]*:)[^\s/@]+@/g;

/** Redacts the secrets in each line, including private keys that span several lines. */
export function withoutSecrets(lines: readonly string[]): readonly string[] {
  let isKey = false;
  return lines.map((line) => {
    const begins = keyBegins.test(line);
    const wasKey = isKey;
    isKey = (isKey || begins) && !keyEnds.test(line);
    if (wasKey && isKey) return notShown;
    if (begins && !isKey) return line.replace(/KEY-----.*-----END/, `KEY-----${notShown}-----END`);
    return wasKey || begins ? line : hideSecrets(line);
  });
}

/** Redacts the secrets in a single line. */
export function hideSecrets(line: string): string {
  return line
    .replace(hash, notShown)
    .replace(bearer, `$1 ${notShown}`)
    .replace(inUrl, `$1${notShown}@`)
    .replace(option, `$1${notShown}`)
    .replace(assignment, `$1${notShown}`);
}

/** Whether a setting with this name holds a secret. */
export function isSecretName(name: string): boolean {
  return /pass(word|wd|phrase)|secret/i.test(name);
}
