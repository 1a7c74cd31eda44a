// The witness notes these facts of requests to an API server alone.
import type { Seen } from '../../names/seen.js';
import type { Verb } from './requests.js';

export type Caller = {
  /** The same in each run: program, user and user agent, as `manager as admin (manager/v0.0.0)`. */
  readonly name: string;
  readonly program: string;
  readonly agent: string;
  /** Its process is a test runner, or the command itself. */
  readonly isTest: boolean;
};

/** The name of a program where the system does not tell the process of a connection. */
export const unknownProgram = 'a program';

export type Phase = 'set-up' | 'body' | 'clean-up';

export type Facts = {
  readonly caller: Caller;
  /** Where the test's process could be asked. */
  readonly sender?: 'test' | 'operator';
  /** Of the test at that time, where its process could be asked. */
  readonly phase?: Phase;
  readonly verb: Verb;
  readonly resource: string;
  /** Alike for requests that differ only in the object: `update deployments.apps/status`, `ADDED pods`. */
  readonly class: string;
  /** It names one object. */
  readonly isOfOne: boolean;
  /** A write that the server refuses when the object has changed since it was read. */
  readonly isConditional: boolean;
};

export type KubernetesSeen = Seen &
  Facts & {
    /** When its response or its watch ended, like `at`. */
    readonly endedAt?: number;
  };

export function mayBeTest({ isTest, program }: Caller): boolean {
  return isTest || program === unknownProgram;
}

/** envtest installs and removes these. */
export function isOfEnvtest({ resource }: Pick<Facts, 'resource'>): boolean {
  return /^(customresourcedefinitions\.|\w+webhookconfigurations\.)/.test(resource);
}

/** Events and leases are written beside the work, by clients of their own. */
export function isAside({ resource }: Pick<Facts, 'resource'>): boolean {
  return ['events', 'events.events.k8s.io', 'leases.coordination.k8s.io'].includes(resource);
}
