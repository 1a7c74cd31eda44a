// The Kubernetes-specific fields of a recorded request.
import type { RecordedRequest } from '../../requests/types.js';
import type { Verb } from './api-request.js';

export type Caller = {
  /** The program, user and user agent, such as `manager as admin (manager/v0.0.0)`. It is the same in every run. */
  readonly name: string;
  readonly program: string;
  readonly agent: string;
  /** Whether the caller's process is a test runner, or the test command itself. */
  readonly isTest: boolean;
};

/** The program name to use if the operating system does not reveal which process owns a connection. */
export const unknownProgram = 'a program';

export type Phase = 'set-up' | 'body' | 'clean-up';

export type RequestInfo = {
  readonly caller: Caller;
  /** Who sent the request. Set only if the test's process could be inspected. */
  readonly sender?: 'test' | 'operator';
  /** Whether the proxy held this request in order to pause the test, although the operator may have sent it. */
  readonly isSenderGuessed?: boolean;
  /**
   * Whether this request was attributed to the test only because a test thread was waiting in `net/http`,
   * without client-go. If that thread was waiting for another server, such as a mock, the operator sent the
   * request.
   */
  readonly isSenderUnconfirmed?: boolean;
  /** The test's phase at the time of the request. Set only if the test's process could be inspected. */
  readonly phase?: Phase;
  /** The number of the test's direct `Reconcile` call that sent this request, if any. Numbering starts at 1. */
  readonly reconcileCall?: number;
  readonly verb: Verb;
  readonly resource: string;
  /**
   * The verb or event type, and the resource, such as `update deployments.apps/status` or
   * `ADDED pods`. It groups requests that differ only in the object.
   */
  readonly class: string;
  /** Whether the request names a single object. */
  readonly isOfOne: boolean;
  /** Whether this is a write that the server rejects if the object has changed since it was read. */
  readonly isConditional: boolean;
};

export type KubernetesRequestRecord = RecordedRequest &
  RequestInfo & {
    /** When the response or the watch ended, in milliseconds since the start of the run. */
    readonly endedAt?: number;
    /** Whether this request got a fault, but the direct `Reconcile` call that sent it did not ask for a retry. */
    readonly isErrorSwallowed?: boolean;
    /** Whether this list or watch is from an informer that started before the test. No fault can target it. */
    readonly isCarriedOver?: boolean;
  };

export function mayBeTest({ isTest, program }: Caller): boolean {
  return isTest || program === unknownProgram;
}

export function isFromDirectCall({ reconcileCall }: RequestInfo): boolean {
  return reconcileCall !== undefined;
}

/** Whether the request is for a CRD or a webhook configuration, which envtest itself installs and removes. */
export function isEnvtestResource({ resource }: Pick<RequestInfo, 'resource'>): boolean {
  return /^(customresourcedefinitions\.|\w+webhookconfigurations\.)/.test(resource);
}

/**
 * Whether the request is for an Event or a Lease. Operators write these objects in the background with separate
 * clients, independently of reconciliation.
 */
export function isBackgroundResource({ resource }: Pick<RequestInfo, 'resource'>): boolean {
  return ['events', 'events.events.k8s.io', 'leases.coordination.k8s.io'].includes(resource);
}
