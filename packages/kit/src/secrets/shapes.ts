// Finds secrets by their form or their position, such as the password in a URL. Logs can be huge, so each pattern
// starts at a literal or has a bounded length.
import { canBeSecret, candidateNamePattern, classifyName, isSecretSetting } from './names.js';

/** The start and the end of a secret in a text. */
export type Span = readonly [start: number, end: number];

type ShapeOptions = {
  /** In a configuration, "token: expired" is a setting. In a log, it is probably a part of a sentence. */
  readonly isConfig: boolean;
  readonly isKnown: (value: string) => boolean;
};

/** Compiled at first use, so that the bundles of programs that mask nothing can omit this module. */
let patterns: readonly RegExp[] | undefined;
const privateKeyPattern =
  /(-----BEGIN [A-Z ]*PRIVATE KEY-----)([^]{0,16384}?(?=-----END)|[\w\s+/=\\]{0,16384})/g;
const separatorPattern = /(\\?["'])?[ \t]*(=>|:=|=(?!=)|:(?!:))[ \t]*|[ \t]+(?:is )?/y;
/** An unquoted value ends before the next setting of a query or a connection string. */
const valuePattern =
  /\\"((?:(?!\\").)*)|"(?![,}])((?:[^"\\\n]|\\.)*)|'([^'\n]*)|((?:(?![;&,][\w.-]+(?: I[Dd])?=|\\["n]|[,;&)}\]]+(?:[\s"']|$))[^\s"']){1,4096})/dy;
/** The rest of an unquoted word, without a shell's operator at its end. */
const wordEndPattern = /\S{0,4096}[^\s;&]/y;

export function findSecretShapes(text: string, options: ShapeOptions): readonly Span[] {
  patterns ??= compilePatterns();
  const spans = patterns
    .flatMap((pattern) => [...text.matchAll(pattern)].map(locateGroup))
    .filter((span) => canBeSecret(text.slice(...span)));
  return [...spans, ...findPrivateKeys(text), ...findSettings(text, options)];
}

/** The secret is the one group that has matched. */
function compilePatterns(): readonly RegExp[] {
  const argument = String.raw`(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"'-][^\s"']*))`;
  const sameCommand = String.raw`\b[^\n|;&]{0,300}?[ \t]`;

  return [
    // The password of a URL, or of a data source name in Go.
    /:\\?\/\\?\/[^\s/:@"[]{0,200}:(?!\d+\?)(?:([^\s/"]{1,500})|(?!\d*[/?#])([^\s@"]{1,500}))@/,
    /:([^\s:@"]{1,200})@(?:tcp|unix)\(/,
    // A token in place of a URL's user.
    /:\/\/([\w-]{20,200})@/,
    /\b(?:Bearer|Basic) +(?![a-z]{1,15}(?![\w.~+/=-]))([\w.~+/=-]{8,})/,
    // A password hash in the format of /etc/shadow. (crypt(5))
    /(\$(?:1|2[abxy]|5|6|7|y|gy|sha1)\$[./A-Za-z0-9$=,+-]{8,})/,
    // The tokens of GitHub, GitLab, Slack, Stripe and AWS, and JSON Web Tokens.
    /\b((?:gh[pousr]_|github_pat_|glpat-|xox[abps]-|sk_live_)[\w-]{16,}|AKIA[A-Z\d]{16})/,
    /(?<![\w-])(eyJ[\w-]{8,}\.eyJ[\w-]{8,}\.[\w-]+)/,
    String.raw`\b(?:(?:docker|podman|buildah|skopeo|nerdctl|oras|registry|az|cf|oc) login|sshpass(?= -p)|mongo(?:sh|dump|restore)?)${sameCommand}(?<!(?:docker|podman) (?:run|create) .{0,300})-p[ =]?${argument}`,
    String.raw`\b(?:mysql|mariadb)(?:admin|dump)?${sameCommand}-p${argument}`,
    String.raw`\b(?:redis|valkey)-cli${sameCommand}-a +${argument}`,
    String.raw`\b(?:curl|etcdctl)${sameCommand}(?:-u|--user(?:name)?)[ =]?["']?[^\s:"']*:([^\s"']+)`,
  ].map((pattern) => new RegExp(pattern, 'dg'));
}

function locateGroup({ indices }: RegExpMatchArray | RegExpExecArray): Span {
  const groups: readonly (Span | undefined)[] = indices?.slice(1) ?? [];
  return groups.find((group) => group !== undefined) ?? [0, 0];
}

/** Each line has a span of its own, so that the text keeps its number of lines. */
function findPrivateKeys(text: string): readonly Span[] {
  return [...text.matchAll(privateKeyPattern)].flatMap(({ 1: header = '', 2: body = '', index }) =>
    [...body.matchAll(/\S(?:.*\S)?/g)].map((line): Span => {
      const start = index + header.length + line.index;
      return [start, start + line[0].length];
    }),
  );
}

/** Finds the values of assignments, fields and flags that are named like a secret. */
function findSettings(text: string, options: ShapeOptions): readonly Span[] {
  const spans: Span[] = [];
  for (const { 0: match, 1: head = '', 2: tail = '', index } of text.matchAll(
    candidateNamePattern,
  )) {
    const name = head + tail;
    const end = index + match.length;
    const span = classifyName(name) && findValue(text, [end - name.length, end], options);
    if (span === undefined) continue;
    spans.push(span);
    // In a file of variables, a quote or a semicolon belongs to the value. In a script it may not, so both count.
    const before = text.slice(Math.max(0, end - name.length - 200), span[0]);
    const isVariable = options.isConfig && /(^|\n)[ \t]*(Environment=)?\w+=$/.test(before);
    const wordEnd = isVariable ? matchAt(wordEndPattern, text, span[1]) : null;
    if (wordEnd !== null) spans.push([span[0], span[1] + wordEnd[0].length]);
  }
  return spans;
}

function findValue(text: string, [start, end]: Span, options: ShapeOptions): Span | undefined {
  const name = text.slice(start, end);
  const separator = matchAt(separatorPattern, text, end);
  const match = separator && matchAt(valuePattern, text, end + separator[0].length);
  if (!separator || !match) return undefined;
  const [, closingQuote, operator] = separator;
  const isQuoted = match[4] === undefined;
  const before = text.slice(Math.max(0, start - 200), start);
  const span = locateGroup(match);
  const value = text.slice(...span);
  if (options.isKnown(value)) return span;
  const isPassword = classifyName(name) === 'password';
  const isStructure =
    !isQuoted && !(isPassword && operator === '=') && /^([{[]|[|>]-?$)/.test(value);
  if (!isSecretSetting(name, value) || isStructure) return undefined;
  const isRandom = /^(?=.*\d)(?=.*[a-z]).{8}|^[a-z]{16}/i.test(value);
  // This flag usually names a method.
  if (name === '--auth' && /^[a-z]+$/i.test(value) && !isRandom) return undefined;
  if (name.startsWith('-')) return operator === undefined && value[0] === '-' ? undefined : span;
  if (!options.isConfig) {
    if (operator === undefined) return isQuoted && /^password$/i.test(name) ? span : undefined;
    if (operator !== ':' || isQuoted) return span;
    // Test runners print "PASS: " before the name of a test.
    const endsLine = /^[\r\n]?$/.test(text.charAt(span[1]));
    return name !== 'PASS' && (isRandom || (isPassword && endsLine)) ? span : undefined;
  }
  const startsLine = /(^|\n)[ \t]*$/.test(before);
  if (operator === undefined)
    return isRandom || (isPassword && (isQuoted || startsLine || /login \S+ $/.test(before)))
      ? span
      : undefined;
  // The value may have spaces if the whole assignment is quoted, as in a unit, or if it ends a line of YAML.
  const isInQuotes = before.endsWith('"') && closingQuote === undefined;
  const rest = isInQuotes ? /(?:[^"\\\n]|\\.)*/y : /(?:(?! #).)*/y;
  if (isQuoted || !(isInQuotes || (startsLine && operator === ':'))) return span;
  return [span[0], span[0] + (matchAt(rest, text, span[0])?.[0].trimEnd().length ?? 0)];
}

function matchAt(pattern: RegExp, text: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index;
  return pattern.exec(text);
}
