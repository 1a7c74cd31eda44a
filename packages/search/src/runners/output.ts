// The names of tests that failed, why and where, from the output of common test runners.
const patterns = [
  // go test
  /^\s*--- FAIL: (\S+)/,
  // Ginkgo
  /^\s*\[FAIL\] (.+)$/,
  // pytest
  /^FAILED ([^\s(]\S*)/,
  // unittest
  /^(?:FAIL|ERROR): (\w+ \([\w.]+\))/,
  // vitest, jest
  /^\s*(?:FAIL|×|✕) +(.+?)(?:\s+\d+\s?ms)?$/,
  // TAP, node --test
  /^\s*not ok \d+ - (.+)$/,
  /^\s*✖ (.+?) \([\d.]+ms\)$/,
  // cargo, JUnit's console
  /^test (\S+) \.\.\. FAILED$/,
  /^\[ERROR\]\s+(\w[\w.]*:\d+)/,
];
const goFailure = /^\s*--- FAIL: /;
const widthMax = 100;
const colours = /\u001b\[[\d;]*m/g;

export function findFailedTests(lines: readonly string[]): readonly string[] {
  const names = lines.flatMap((line) => {
    const plain = line.replace(colours, '');
    const found = patterns
      .map((pattern) => pattern.exec(plain)?.[1])
      .find((name) => name !== undefined);
    return found === undefined ? [] : [found.trim()];
  });
  return [...new Set(names)];
}

/**
 * The last lines say why a test failed. TAP (`node --test`) ends with numbers, and has the reason before them; so has a
 * program in JavaScript that ends by an error, with the places of its code behind it, and unittest in Python. Go has it below the name of the test.
 */
export function extractFailureMessage(
  lines: readonly string[],
  linesMax: number,
): readonly string[] {
  if (/^Node\.js v\d/.test(lines.at(-1) ?? '')) {
    const error = lines.findLastIndex((line) => /^[\w$.[]*(?:Error|Exception)\b/.test(line));
    const said = lines.slice(Math.max(0, error)).filter((line) => !/^\s+at /.test(line));
    return said.slice(0, linesMax);
  }
  const inGinkgo = lines.findLastIndex((line) => /^\s*\[FAILED\] (?!in \[)/.test(line));
  if (inGinkgo >= 0) {
    const said = lines.slice(inGinkgo, inGinkgo + linesMax);
    const end = said.findIndex((line) => /^\s*In \[\w+\] at: /.test(line));
    return said.slice(0, end === -1 ? undefined : end).map((line) => line.trim());
  }
  const inGo = lines.slice(lines.findIndex((line) => goFailure.test(line)) + 1);
  const saidInGo = inGo.filter((line) => /^\s+\S/.test(line) && !goFailure.test(line));
  if (inGo.length < lines.length && saidInGo.length > 0) return saidInGo.slice(0, linesMax);
  const trace = lines.findLastIndex((line) => /^Traceback \(most recent call last\)/.test(line));
  if (trace >= 0) return errorBehind(lines.slice(trace + 1)).slice(0, linesMax);
  const failure = lines.findIndex((line) => /^\s*not ok \d+ - /.test(line));
  const at = lines.findIndex((line, i) => i > failure && /^\s+error: /.test(line));
  const [, indent = '', said = ''] = /^(\s+)error: (.*)/.exec(lines[at] ?? '') ?? [];
  if (failure < 0 || at < 0) return lines.slice(-linesMax);
  if (!said.startsWith('|')) return [said.replace(/^'(.*)'$/, '$1')];
  const below = lines.slice(at + 1);
  const end = below.findIndex((line) => line.trim() !== '' && !line.startsWith(`${indent}  `));
  const block = below
    .slice(0, end === -1 ? undefined : end)
    .map((line) => line.slice(indent.length + 2));
  return folded(block.filter((line) => line.trim() !== '')).slice(0, linesMax);
}

/** In Python the places in the code come first; unittest draws a line behind what it compared. */
function errorBehind(lines: readonly string[]): readonly string[] {
  const error = lines.findIndex((line) => /^\S/.test(line));
  const said = lines.slice(error).filter((line) => line.trim() !== '');
  const end = said.findIndex((line) => /^[-=]{10}/.test(line));
  return end === -1 ? said : said.slice(0, end);
}

/** A short list or object that stands on several lines, as one: two of them are compared at a glance. */
function folded(lines: readonly string[]): readonly string[] {
  const found: string[] = [];
  for (let i = 0; i < lines.length; i += 1) {
    const line = lines[i] ?? '';
    const end = lines.findIndex((one, at) => at > i && /^[\]}]/.test(one));
    const whole = lines
      .slice(i, end + 1)
      .map((one) => one.trim())
      .join(' ');
    const isFolded = /^[[{]$/.test(line) && end !== -1 && whole.length <= widthMax;
    found.push(isFolded ? whole : line);
    if (isFolded) i = end;
  }
  return found;
}

const testFile =
  /_test\.(?:go|py)$|\.(?:test|spec)\.[cm]?[jt]sx?$|(?:^|\/)test_\w+\.py$|(?:^|\/)tests?\//;
const place = /(?:file:\/\/)?([\w./@+-]+\.\w{2,4})(?:", line |:)(\d+)/;

type Place = { readonly file: string; readonly line: number };

function placesIn(lines: readonly string[]): readonly Place[] {
  return lines.flatMap((text) => {
    const [, file, line] = place.exec(text) ?? [];
    return file === undefined ? [] : [{ file, line: Number(line) }];
  });
}

/** Where a test failed, for output that no adapter reads. Undefined where it does not say. */
export function findFailureLocation(lines: readonly string[]): Place | undefined {
  const inGinkgo = lines.findLast((line) => /^\s*In \[\w+\] at: /.test(line));
  if (inGinkgo !== undefined) return placesIn([inGinkgo])[0];
  const inTests = (some: readonly string[]): readonly Place[] =>
    placesIn(some).filter(({ file }) => testFile.test(file) && !file.includes('node_modules'));
  // JavaScript prints the innermost frame first; Python prints it last, as Go does the message of a failure.
  const stack = lines.findIndex((line) => /^\s+(at \S|stack: )/.test(line));
  return stack === -1 ? inTests(lines).at(-1) : inTests(lines.slice(stack))[0];
}

/** The process ended by a panic, a fatal error or a signal, in code other than the test's own. */
export function hasCrashedOutsideTest(lines: readonly string[]): boolean {
  const at = lines.findIndex((line) => /^(panic|fatal error): |^Segmentation fault/.test(line));
  if (at === -1 || lines[at]?.includes('test timed out') === true) return false;
  const frames = placesIn(lines.slice(at + 1).filter((line) => line.startsWith('\t')));
  const first = frames.find(({ file }) => !/\/src\/(runtime|testing)\//.test(file));
  return first === undefined || !testFile.test(first.file);
}
