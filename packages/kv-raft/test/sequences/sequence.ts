// The text format of request sequences with their expected responses. Blank lines separate the
// sequences in a file:
//
//   == a title that states the behavior
//   ~ why Corral differs from etcd 3.4 (the next request is then not compared with etcd)
//   > METHOD PATH [TYPE] BODY          TYPE is the Content-Type, [-] for none; the default is a form
//   + Header: value                    an additional request header
//   201 json cluster index=+1 raft     the response head, followed by its body
//
// Other steps:
//
//   > watch NAME PATH      opens a watch
//   > read NAME            waits for its next line
//   > end NAME             waits for its end
//   > close NAME           disconnects from it
//   > shape METHOD PATH    shows the types in a JSON response instead of the values
//
// Placeholders:
//
//   @user:password    after a path, Basic auth; @{…} gives any other Authorization header
//   @                 in a path, the sequence's directory; at the start, prefixed with /v2/keys
//   $index, $base     the last X-Etcd-Index, and the one before the sequence
//   $name             the last key
//   $id, $peer        the member's ID and peer URL
//   {a*3000}          3,000 times the character a

export type Step = {
  /** The lines of the request: its `~` notes, the `>` request line, and its `+` headers. */
  readonly request: readonly string[];
  readonly response: readonly string[];
};

export type Sequence = { readonly name: string; readonly steps: readonly Step[] };

export function parseSequences(text: string): readonly Sequence[] {
  return text
    .trim()
    .split(/\n\n+(?=== )/)
    .map(parseSequence);
}

export function renderSequences(sequences: readonly Sequence[]): string {
  return `${sequences.map(renderSequence).join('\n\n')}\n`;
}

function renderSequence({ name, steps }: Sequence): string {
  return [
    `== ${name}`,
    ...steps.flatMap(({ request, response }) => [...request, ...response]),
  ].join('\n');
}

/** Whether Corral intentionally differs from etcd 3.4 in this step. */
export function differsFromEtcd(step: Step): boolean {
  return step.request.some((line) => line.startsWith('~ '));
}

export function withResponses(
  sequence: Sequence,
  responses: readonly (readonly string[])[],
): Sequence {
  const steps = sequence.steps.map(({ request }, i) => ({ request, response: responses[i] ?? [] }));
  return { name: sequence.name, steps };
}

/** Blanks the responses in which Corral differs from etcd 3.4. */
export function withoutMarked({ name, steps }: Sequence): Sequence {
  return {
    name,
    steps: steps.map((step) =>
      differsFromEtcd(step) ? { request: step.request, response: ['(not compared)'] } : step,
    ),
  };
}

function parseSequence(text: string): Sequence {
  const [title = '', ...lines] = text.split('\n');
  if (!title.startsWith('== ')) throw new Error(`not a sequence title: ${title}`);
  const steps: { request: string[]; response: string[] }[] = [];
  for (const line of lines) {
    const last = steps.at(-1);
    const isComplete = last === undefined || last.request.some((text) => text.startsWith('> '));
    if (/^[~>] /.test(line) && isComplete) steps.push({ request: [line], response: [] });
    else if (last === undefined) throw new Error(`a response without a request: ${line}`);
    else if (/^[~>+] /.test(line)) last.request.push(line);
    else last.response.push(line);
  }
  return { name: title.slice(3), steps };
}
