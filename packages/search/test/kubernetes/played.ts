// Whole searches of a played operator: a function from the fault and the pause of a run to what happens in it.
import { applyVocabulary } from '@corral/witness';
import type { KubernetesRequestRecord, ObjectChange } from '@corral/witness/kubernetes';
import { runSearch } from '../../src/index.js';
import type { TestRun, Findings, RunOptions } from '../../src/index.js';
import { kubernetesProtocol } from '../../src/kubernetes/protocol.js';
import type { Phase, Runner, TestFailure, TestResult } from '../../src/runners/runner.js';
import { formatFaultId } from '../../src/runs/fault-id.js';
import type { SearchOptions } from '../../src/whole-search.js';

type Verb = 'create' | 'update' | 'delete';
type Body = { readonly metadata?: object } & Readonly<Record<string, unknown>>;

/** One run, step by step. Each step takes 10 ms. */
export class Play {
  readonly options: RunOptions;
  /** Counts the runs of a search from 1. */
  readonly number: number;
  readonly seen: KubernetesRequestRecord[] = [];
  readonly changes: ObjectChange[] = [];
  readonly output: string[] = [];
  /** As under Ginkgo: requests have their sender and their phase. */
  isInspected = true;
  hasOwnProcess = false;
  phase: 'body' | 'clean-up' = 'body';
  readonly phases: { phase: Phase; at: number }[] = [{ phase: 'body', at: 0 }];
  logAt = 0;
  now = 0;
  failure: TestFailure | undefined;
  extra: Partial<TestRun> = {};

  constructor(options: RunOptions, number: number) {
    this.options = options;
    this.number = number;
  }

  watch(): void {
    this.#note('operator', 'watch', 'Order', '', {
      sort: 'watch',
      answer: 'watching',
      isOfOne: false,
    });
  }

  /** False where the fault has hit it. `object` is `Kind name`. */
  write(sender: 'test' | 'operator', verb: Verb, object: string, body: Body = {}): boolean {
    const [kind = '', name = ''] = object.split(' ');
    const isGenerated = body.metadata !== undefined && 'generateName' in body.metadata;
    const { failure } = this.#note(sender, verb, kind, isGenerated ? '' : name, { sort: 'write' });
    if (failure !== 'refused') {
      const type = ({ create: 'created', update: 'changed', delete: 'deleted' } as const)[verb];
      const metadata = {
        name,
        uid: crypto.randomUUID(),
        resourceVersion: String(this.number),
        ...body.metadata,
      };
      this.changes.push({
        at: this.now,
        type,
        object: { apiVersion: 'v1', kind, ...body, metadata },
      });
    }
    return failure === undefined;
  }

  /** The test reads; the run's pause holds it, while `meanwhile` happens. */
  read(meanwhile?: () => void): void {
    const { pause } = this.options;
    if (pause === undefined) return;
    meanwhile?.();
    this.now += pause.quietMs;
  }

  fail(message: string, line = 7): void {
    this.failure = {
      kind: 'assertion',
      message,
      file: 'order_test.go',
      line,
      at: (this.now += 10),
    };
  }

  /** The clean-up waits for a quiet operator. */
  cleanUp(object: string, heldMs = 300): void {
    this.phase = 'clean-up';
    this.phases.push({ phase: 'clean-up', at: (this.now += 10) });
    this.now += heldMs;
    this.write('test', 'delete', object);
  }

  #note(
    sender: 'test' | 'operator',
    verb: KubernetesRequestRecord['verb'],
    kind: string,
    key: string,
    rest: Partial<KubernetesRequestRecord>,
  ): KubernetesRequestRecord {
    const { failure, vocabulary } = this.options;
    const parts =
      key === '' ? [`${verb} ${kind.toLowerCase()}`] : [`${verb} ${kind.toLowerCase()} `, key];
    const keys = [{ from: `${kind}/${key}`, to: `${kind}/${key}\0` }];
    const at = (this.now += 10);
    const isApart = this.hasOwnProcess && sender === 'operator';
    const request: KubernetesRequestRecord = {
      at,
      text: parts.join(''),
      name: '',
      count: 0,
      parts,
      keys,
      sort: 'write',
      answer: 'taken',
      caller: isApart
        ? { name: 'operator', program: 'operator', agent: '', isTest: false }
        : { name: 'a.test', program: 'a.test', agent: '', isTest: true },
      verb,
      resource: kind,
      class: `${verb} ${kind}`,
      isOfOne: true,
      isConditional: false,
      ...(this.isInspected && { sender, phase: this.phase, isSpared: sender === 'test' }),
      ...(verb !== 'watch' && { endedAt: at }),
      ...rest,
    };
    if (this.options.spares?.(request) === true) Object.assign(request, { isSpared: true });
    const named = (applyVocabulary(vocabulary ?? { paths: [key], words: [] }, [
      ...this.seen,
      request,
    ]).at(-1) ?? request) as KubernetesRequestRecord;
    const isHit =
      named.isSpared !== true && named.name === failure?.name && named.count === failure.count;
    const isApplied = named.sort === 'write' && !(isHit && failure.kind === 'refused');
    this.seen.push({
      ...named,
      wrote: isApplied ? keys : [],
      ...(isHit && { failure: failure.kind }),
    });
    return this.seen.at(-1)!;
  }
}

export type Searched = {
  readonly found: Findings;
  /** Of each run its fault or `baseline`, and how long it was made to wait. */
  readonly runs: readonly string[];
  readonly said: string;
};

/** Only the faults of `kinds` at writes are tried. */
export async function searchOperator(
  script: (play: Play) => void,
  {
    kinds = ['refused'],
    tests = ['orders'],
    ...wishes
  }: Partial<SearchOptions> & { kinds?: readonly string[]; tests?: readonly string[] } = {},
): Promise<Searched> {
  const runs: string[] = [];
  const results = new Map<string, TestResult>();
  let said = '';
  const run = (options: RunOptions): Promise<TestRun> => {
    const { failure: fault, pause, invocation } = options;
    runs.push(
      `${fault === undefined ? 'baseline' : formatFaultId(fault)}${pause ? `, ${pause.quietMs} ms` : ''}`,
    );
    const play = new Play(options, runs.length);
    script(play);
    const { seen, changes, failure, now, phases } = play;
    results.set(invocation?.words[0] ?? '', {
      status: failure ? 'failed' : 'passed',
      ...(failure && { failure }),
      phases,
    });
    const output = play.output.map((text) => ({ at: play.logAt, text }));
    const ended = { from: 0, code: failure ? 1 : 0, isHung: false, lengthMs: now + 10, output };
    return Promise.resolve({
      protocol: 'kubernetes',
      failure: fault,
      seen,
      changes,
      ...ended,
      ...play.extra,
    });
  };
  const start = () => {
    const id = crypto.randomUUID();
    return { invocation: { words: [id] }, read: () => results.get(id)! };
  };
  const runner: Runner = {
    name: 'played',
    recognizes: () => true,
    list: () => Promise.resolve(tests.map((id) => ({ id, group: '', start }))),
  };
  const protocol = kubernetesProtocol({ operator: undefined });
  const found = await runSearch({
    protocol: {
      ...protocol,
      choose(plain, vocabulary) {
        const choice = protocol.choose(plain, vocabulary);
        const cases = choice.cases.filter(
          ({ kind, name }) => kinds.includes(kind) && !name.startsWith('watch'),
        );
        return { ...choice, cases, similar: [] };
      },
    },
    open: () => Promise.resolve({ run }),
    suite: { command: ['./a.test'], cwd: '/', env: {}, runner },
    jobs: 1,
    only: [],
    timeMs: Infinity,
    limitMs: undefined,
    kill: undefined,
    accepted: new Set(),
    signal: new AbortController().signal,
    say: (text) => void (said += text),
    ...wishes,
  });
  return { found, runs, said };
}

/** The evidence of each finding and of each run to review. */
export function ranksOf({ findings, toReview }: Findings): object {
  const of = (some: Findings['findings']): readonly string[] =>
    some.map(({ ranking }) => ranking.evidence);
  return { findings: of(findings), toReview: of(toReview) };
}
