// What a test binary prints with -test.v: which tests began, what each logged, and how each ended.

export type Outcome = {
  readonly name: string;
  readonly verdict: string;
  /** 0 for a top-level test. Slashes do not tell: a subtest's own name may have some. */
  readonly depth: number;
};

/** From t.Log or t.Error, which print alike. */
export type Message = {
  readonly test: string;
  readonly file: string;
  readonly line: number;
  readonly text: string[];
};

export type Output = {
  readonly started: ReadonlySet<string>;
  /** A parent comes before its subtests. */
  readonly outcomes: readonly Outcome[];
  readonly messages: readonly Message[];
  /** The lines that are none of the above. */
  readonly printed: readonly string[];
};

// Go's lines may follow output of the test that did not end its line.
const progress = /=== (RUN|CONT|NAME|PAUSE) +(\S*)$/;
const outcome = /^( *).*?--- (PASS|FAIL|SKIP): (\S+) \(-?[\d.]+s\)$/;
const message = /(?:^|\S) {4}(\S+\.go):(\d+):(?: (.*))?$/;
const closing = /^(?:PASS|FAIL|coverage: .*)$/;

/** Reads what concerns the top-level test of `name`. */
export function parseOutput(lines: readonly string[], name: string): Output {
  const [top = ''] = name.split('/');
  const isOurs = (test: string): boolean => test === top || test.startsWith(`${top}/`);
  const started = new Set<string>();
  const outcomes: Outcome[] = [];
  const messages: Message[] = [];
  const printed: string[] = [];
  let test = name;
  let open: Message | undefined;
  for (const line of lines) {
    const [, indent = '', verdict = '', ended = ''] = outcome.exec(line) ?? [];
    const [, step, named = ''] = progress.exec(line) ?? [];
    const [, file, number, text = ''] = message.exec(line) ?? [];
    if (isOurs(ended) && (open === undefined || indent.length < 8)) {
      outcomes.push({ name: ended, verdict, depth: ended === top ? 0 : indent.length / 4 });
      open = undefined;
    } else if (open !== undefined && line.startsWith(' '.repeat(8))) {
      open.text.push(line.slice(8));
    } else if (step !== undefined) {
      if (isOurs(named)) test = named;
      if (step === 'RUN') started.add(named);
      open = undefined;
    } else if (file !== undefined) {
      open = { test, file, line: Number(number), text: text === '' ? [] : [text] };
      messages.push(open);
    } else if (!closing.test(line)) {
      printed.push(line);
    }
  }
  return { started, outcomes, messages, printed };
}
