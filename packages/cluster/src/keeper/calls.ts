// The calls that the keeper answers: each with its words, its answer, and what it tells meanwhile. Words
// come as JSON, also from commands of another version, and are checked where they arrive.
import { CallParams, ClusterError, componentNames } from '@corral/kit';
import type { CallContext } from '@corral/kit';
import { readFault } from '@corral/trials';
import type { FaultRecord, FaultSpec } from '@corral/trials';
import { requestFailureKinds } from '../model/runtime/request-failures.js';
import type { FailureOrder, NextFailure } from '../model/runtime/request-failures.js';
import type { HealTarget, NodeAction } from '../model/runtime/runtime.js';
import type { ComponentName } from './dev/components.js';
import type { RollReport } from './dev/roll-code.js';
import type { ClusterNews, Past } from '../model/news/news.js';
import type { Role } from '../model/plan/cluster-plan.js';
import type { Progress } from '../model/make-plan/up-options.js';
import type { ClusterStatus } from '../model/status/status.js';
import type { NewSystem } from './upgrade/system-change.js';
import type { UpgradeReport } from './upgrade/upgrade-nodes.js';
import type { UpgradePlan } from './upgrade/upgrade-plan.js';
import { unknownCall } from './control.js';
import type { JoinedEvent } from './shared-boot.js';

type Call<Given, Answer, Event = never> = {
  readonly words: Given;
  readonly answer: Answer;
  readonly event: Event;
};

type None = Readonly<Record<string, never>>;

export type Calls = {
  /** True while the cluster is being ended by itself. */
  readonly undoing: Call<None, boolean>;
  /** With `keep`, a boot that fails leaves what is on disk. */
  readonly boot: Call<{ readonly keep: boolean }, boolean, Progress | JoinedEvent>;
  readonly status: Call<
    {
      readonly units?: boolean | undefined;
      readonly asTold?: boolean | undefined;
      readonly fresh?: boolean | undefined;
      /** Its pid. */
      readonly caller?: number | undefined;
    },
    ClusterStatus
  >;
  /** Goes on until the caller is gone. */
  readonly watch: Call<{ readonly after?: number | undefined }, undefined, ClusterNews>;
  /** With `elections` the members' logs are read for those that nobody has seen. */
  readonly events: Call<
    { readonly after?: number | undefined; readonly elections?: boolean | undefined },
    Past
  >;
  readonly act: Call<
    { readonly node: string; readonly action: NodeAction },
    ClusterStatus,
    Progress
  >;
  readonly inject: Call<
    { readonly spec: FaultSpec; readonly forMs: number },
    FaultRecord | undefined
  >;
  readonly faults: Call<None, readonly FaultRecord[]>;
  readonly heal: Call<HealTarget, ClusterStatus>;
  readonly reset: Call<{ readonly user?: string | undefined }, ClusterStatus>;
  /** Programs that connect from now on have requests that can fail. */
  readonly watchRequests: Call<None, undefined>;
  /** Somebody other than the process `caller` may have used the stores. */
  readonly hasClients: Call<{ readonly caller: number }, boolean>;
  readonly failNext: Call<FailureOrder, NextFailure>;
  /** Undefined for an id that is not known. */
  readonly nextFailure: Call<
    { readonly id: number; readonly waitMs: number },
    NextFailure | undefined
  >;
  readonly forgetFailures: Call<None, undefined>;
  readonly addNode: Call<{ readonly role: Role; readonly user?: string | undefined }, string>;
  readonly removeNode: Call<
    { readonly node: string; readonly user?: string | undefined },
    ClusterStatus,
    Progress
  >;
  readonly dev: Call<
    {
      readonly component: ComponentName;
      readonly text: string | undefined;
      readonly nodes: readonly string[] | undefined;
      readonly bootLater: readonly string[];
    },
    RollReport,
    Progress
  >;
  readonly upgrade: Call<
    { readonly system: NewSystem; readonly isNamed: boolean },
    UpgradeReport,
    Progress
  >;
  readonly upgradePlan: Call<{ readonly system: NewSystem }, UpgradePlan>;
  /** Undefined while there is none. */
  readonly upgradeProgress: Call<None, UpgradePlan | undefined>;
  /** Answers when no change of nodes or of their code is under way. */
  readonly idle: Call<None, undefined>;
  /** One that is not `orderly` also ends an orderly one that is under way. */
  readonly shutdown: Call<
    { readonly remove: boolean; readonly orderly: boolean },
    boolean,
    Progress
  >;
};

export type CallName = keyof Calls;

/** The keeper's half. */
export type Answers = {
  readonly [C in CallName]: (
    words: Calls[C]['words'],
    context: CallContext,
  ) => Calls[C]['answer'] | Promise<Calls[C]['answer']>;
};

const none = (): None => ({});

const readers: { readonly [C in CallName]: (params: CallParams) => Calls[C]['words'] } = {
  undoing: none,
  boot: (params) => ({ keep: params.flag('keep') }),
  status: (params) => ({
    units: params.optionalFlag('units'),
    asTold: params.optionalFlag('asTold'),
    fresh: params.optionalFlag('fresh'),
    caller: params.optionalNumber('caller'),
  }),
  watch: (params) => ({ after: params.optionalNumber('after') }),
  events: (params) => ({
    after: params.optionalNumber('after'),
    elections: params.optionalFlag('elections'),
  }),
  act: (params) => ({
    node: params.text('node'),
    action: params.oneOf('action', ['start', 'stop', 'restart', 'reboot']),
  }),
  inject: (params) => ({
    spec: readFault(params.any('spec')),
    forMs: params.optionalNumber('forMs') ?? 0,
  }),
  faults: none,
  heal: (params) => ({ id: params.optionalNumber('id'), node: params.optionalText('node') }),
  reset: (params) => ({ user: params.optionalText('user') }),
  watchRequests: none,
  hasClients: (params) => ({ caller: params.wholeNumber('caller') }),
  failNext: (params) => ({
    name: params.text('name'),
    kind: params.oneOf('kind', requestFailureKinds),
    count: params.wholeNumber('count'),
  }),
  nextFailure: (params) => ({ id: params.wholeNumber('id'), waitMs: params.wholeNumber('waitMs') }),
  forgetFailures: none,
  addNode: (params) => ({
    role: params.oneOf('role', ['central', 'worker']),
    user: params.optionalText('user'),
  }),
  removeNode: (params) => ({ node: params.text('node'), user: params.optionalText('user') }),
  dev: (params) => ({
    component: params.oneOf('component', componentNames),
    text: params.optionalText('text'),
    nodes: params.optionalTexts('nodes'),
    bootLater: params.optionalTexts('bootLater') ?? [],
  }),
  upgrade: (params) => ({ system: readSystem(params), isNamed: params.flag('isNamed') }),
  upgradePlan: (params) => ({ system: readSystem(params) }),
  upgradeProgress: none,
  idle: none,
  shutdown: (params) => ({ remove: params.flag('remove'), orderly: params.flag('orderly') }),
};

function readSystem(params: CallParams): NewSystem {
  const system = params.inner('system');
  return {
    image: system.optionalText('image'),
    code: system.optionalText('code') ?? null,
    folder: system.optionalText('folder'),
  };
}

/** Throws ClusterError E_FAILED for a call that there is not. */
export function callOf(name: string): CallName {
  if (Object.hasOwn(readers, name)) return name as CallName;
  throw unknownCall(name);
}

/** Throws ClusterError E_CONFIG for words that do not fit the call. */
export async function answerCall<C extends CallName>(
  answers: Answers,
  call: C,
  given: Readonly<Record<string, unknown>>,
  context: CallContext,
): Promise<Calls[C]['answer']> {
  const refusal = (problem: string): Error =>
    new ClusterError('E_CONFIG', `the cluster daemon ${problem}`);
  return answers[call](readers[call](new CallParams(call, given, refusal)), context);
}
