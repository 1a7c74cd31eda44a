// Simulates one run of a Kubernetes operator's test. A script decides which requests are sent, and
// can react to the injected fault and to a pause of the test.
import { applyVocabulary } from '@corral/fault-proxy';
import type { KubernetesRequestRecord, ObjectChange } from '@corral/fault-proxy/kubernetes';
import { observed } from '@corral/kit';
import type { Phase, TestFailure, TestResult } from '../../src/runners/runner.js';
import type { RunOptions } from '../../src/runs/test-environment.js';
import type { TestRun } from '../../src/runs/test-run.js';

type Sender = 'test' | 'operator';
type WriteVerb = 'create' | 'update' | 'delete';
type ObjectBody = { readonly metadata?: object } & Readonly<Record<string, unknown>>;

export type Script = (run: ScriptedRun) => void;

export const injectedError =
  'the server is currently unable to handle the request (injected by corral)';
/** The log line that controller-runtime prints for the injected error. */
export const reconcilerErrorLine = `E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${injectedError}"`;

const changeTypes = { create: 'created', update: 'changed', delete: 'deleted' } as const;

/** Records the steps of a simulated run. Each step advances the clock by 10 ms. */
export class ScriptedRun {
  readonly options: RunOptions & { readonly keepsObjects?: boolean };
  /** The sequence number of this run within the search, starting at 1. */
  readonly number: number;
  testId = '';
  /** The sequence number of the run's process, starting at 1. */
  processNumber = 1;
  isBatched = false;
  hasSharedHook = false;
  sharedSetups: { from: number; to: number }[] = [];
  /** How many runs the process had before this one. */
  earlierRunCount = 0;
  /** Whether the process can run another test after this one. */
  isRecovered = true;
  /** How many processes of batches were alive during the run, not counting its own. */
  otherProcessCount = 0;
  /** The end of the suite's setup. */
  startedAt = 0;
  readonly requests: KubernetesRequestRecord[] = [];
  readonly changes: ObjectChange[] = [];
  readonly output: string[] = [];
  /** The lines that the runner captures in a batch, as Ginkgo does with those of `GinkgoWriter`. */
  readonly runnerLog: string[] = [];
  /**
   * Whether each request records who sent it and in which test phase. Real runs have this
   * information with Ginkgo.
   */
  isInspected = true;
  hasOperatorProcess = false;
  /** While set, requests belong to the test's direct call of `Reconcile` with this number. */
  reconcileCall: number | undefined;
  /** The timestamp that every line in `output` gets. */
  outputAt = 0;
  now = 0;
  failure: TestFailure | undefined;
  overrides: Partial<TestRun> = {};
  readonly #phases: { phase: Phase; at: number }[] = [{ phase: 'body', at: 0 }];
  #phase: 'body' | 'clean-up' = 'body';

  constructor(options: RunOptions, number: number) {
    this.options = options;
    this.number = number;
  }

  watch(): void {
    this.#record('operator', 'watch', 'Order', '', {
      sort: 'watch',
      answer: 'watching',
      isOfOne: false,
    });
  }

  /** Records the operator's list of all orders. Returns false if the fault was injected into it. */
  list(overrides: Partial<KubernetesRequestRecord> = {}): boolean {
    const fields = { sort: 'read', answer: 'listed', isOfOne: false, ...overrides } as const;
    return this.#record('operator', 'list', 'Order', '', fields).failure === undefined;
  }

  /** Marks the operator's watch as closed. The watch must be the first recorded request. */
  closeWatch(endedAt = this.now): void {
    this.requests[0] = { ...this.requests[0]!, endedAt };
  }

  /**
   * Records a write to `object`, which has the form `Kind name`. Returns false if the fault was
   * injected into this write.
   */
  write(sender: Sender, verb: WriteVerb, object: string, body: ObjectBody = {}): boolean {
    const [kind = '', name = ''] = object.split(' ');
    const isGenerated = body.metadata !== undefined && 'generateName' in body.metadata;
    const { failure: faultKind } = this.#record(sender, verb, kind, isGenerated ? '' : name);
    if (faultKind !== 'refused') {
      const metadata = {
        name,
        uid: crypto.randomUUID(),
        resourceVersion: String(this.number),
        ...body.metadata,
      };
      this.changes.push({
        at: this.now,
        type: changeTypes[verb],
        object: { apiVersion: 'v1', kind, ...body, metadata },
      });
    }
    return faultKind === undefined;
  }

  /**
   * Simulates the test's final read, which is where Corral can pause the test. If this run has a
   * pause, calls `duringPause` and advances the clock.
   */
  read(duringPause?: () => void): void {
    const { pause } = this.options;
    if (pause === undefined) return;
    duringPause?.();
    this.now += pause.quietMs;
  }

  fail(message: string, line = 7): void {
    const at = (this.now += 10);
    this.failure = { kind: 'assertion', message, file: 'order_test.go', line, at };
  }

  /**
   * Simulates the test's cleanup, which deletes `object`. `delayMs` is how long the proxy delays
   * that delete while it waits for the operator to become idle.
   */
  cleanUp(object: string, delayMs = 300): void {
    this.#phase = 'clean-up';
    this.#phases.push({ phase: 'clean-up', at: (this.now += 10) });
    this.now += delayMs;
    this.write('test', 'delete', object);
  }

  getResult(): TestResult {
    const { failure } = this;
    return {
      status: failure ? 'failed' : 'passed',
      ...(failure && { failure }),
      startedAt: this.startedAt,
      hasSharedHook: this.hasSharedHook,
      sharedSetups: this.sharedSetups,
      phases: this.#phases,
    };
  }

  /**
   * Converts the recording to a `TestRun`. Like a real test environment, it leaves `result` unset.
   */
  toTestRun(): TestRun {
    return {
      protocol: 'kubernetes',
      failure: this.options.failure,
      seen: this.requests,
      objectChanges: observed(this.changes),
      from: 0,
      code: this.failure ? 1 : 0,
      isHung: false,
      lengthMs: this.now + 10,
      output: this.output.map((text) => ({ at: this.outputAt, text })),
      ...this.overrides,
    };
  }

  #record(
    sender: Sender,
    verb: KubernetesRequestRecord['verb'],
    kind: string,
    key: string,
    overrides: Partial<KubernetesRequestRecord> = {},
  ): KubernetesRequestRecord {
    const { failure: fault, vocabulary = { paths: [key], words: [] } } = this.options;
    const operation = `${verb} ${kind.toLowerCase()}`;
    const parts = key === '' ? [operation] : [`${operation} `, key];
    const keys = [{ from: `${kind}/${key}`, to: `${kind}/${key}\0` }];
    const at = (this.now += 10);
    const request: KubernetesRequestRecord = {
      at,
      text: parts.join(''),
      name: '',
      count: 0,
      parts,
      keys,
      sort: 'write',
      answer: 'taken',
      caller:
        this.hasOperatorProcess && sender === 'operator'
          ? { name: 'operator', program: 'operator', agent: '', isTest: false }
          : { name: 'a.test', program: 'a.test', agent: '', isTest: true },
      verb,
      resource: kind,
      class: `${verb} ${kind}`,
      isOfOne: true,
      isConditional: false,
      ...(this.isInspected && { sender, phase: this.#phase, isSpared: sender === 'test' }),
      ...(verb !== 'watch' && { endedAt: at }),
      ...(this.reconcileCall && { reconcileCall: this.reconcileCall }),
      ...overrides,
    };
    if (this.options.spares?.(request) === true) Object.assign(request, { isSpared: true });
    const trace = applyVocabulary(vocabulary, [...this.requests, request]);
    const named = trace.at(-1) as KubernetesRequestRecord;
    const isFaulted =
      named.isSpared !== true && named.name === fault?.name && named.count === fault.count;
    const isApplied = named.sort === 'write' && !(isFaulted && fault.kind === 'refused');
    const record = {
      ...named,
      wrote: isApplied ? keys : [],
      ...(isFaulted && { failure: fault.kind }),
    };
    this.requests.push(record);
    return record;
  }
}
