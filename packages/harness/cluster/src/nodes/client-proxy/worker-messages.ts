// The messages between the daemon and the client proxy worker.
import type { RequestFaultSpec } from '../../model/runtime/request-faults.js';
import type { ClientProxyPlan, ClientProxyState } from './client-proxy.js';

export type ProxyCommand =
  | {
      readonly kind: 'set';
      readonly node: string;
      readonly plan: ClientProxyPlan;
      readonly state: ClientProxyState;
    }
  | { readonly kind: 'remove' | 'reset' | 'probe'; readonly node: string }
  /**
   * These commands apply to all client proxies. `watch` enables the fault proxy, `forget` cancels
   * pending request faults, `unwatched` counts the connections that bypass the fault proxy, and
   * `used` asks whether a client has sent data.
   */
  | { readonly kind: 'watch' | 'forget' | 'unwatched' | 'used' }
  | { readonly kind: 'fail'; readonly failure: RequestFaultSpec }
  | { readonly kind: 'ports'; readonly ports: readonly number[] }
  /** The response to the oldest pending `RouteRequest`. */
  | { readonly kind: 'route'; readonly urls: readonly string[] }
  /** The response to the `KillRequest` whose ID is `wish`. */
  | { readonly kind: 'killed'; readonly wish: number; readonly error?: string | undefined };

/** A message from the daemon to the worker. `order` is the command to run, and `id` is echoed in the response. */
export type WorkerRequest = { readonly id: number; readonly order: ProxyCommand };

export type WorkerResponse = {
  readonly id: number;
  readonly result?: unknown;
  /** The error message, if the command failed. */
  readonly error?: string;
};

/**
 * Asks the daemon to make the member at the URL `toKill` the leader, and then kill it. `wish` is
 * the ID of this request.
 */
export type KillRequest = { readonly wish: number; readonly toKill: string };

/** Asks the daemon which members should receive a connection that arrived on a `--port` listener. */
export type RouteRequest = { readonly wantsRoute: true };
