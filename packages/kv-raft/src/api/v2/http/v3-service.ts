// The interface between the v3 API and the rest of a member: a handler for HTTP/2 connections, and
// some HTTP/1.1 routes.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2Handler } from '@corral/kit';
import type { RootAuthorizer } from '../../../auth/authorizer.js';

export interface V3Service {
  readonly routes: V3Routes;
  readonly take: Http2Handler;
  /** Called when the member starts serving clients. */
  start?(): void;
  /** Starts a graceful shutdown by telling clients to reconnect to another member. Calls in progress continue. */
  retire(): void;
  /** Rejects new calls, and ends those that wait for events, such as watches. */
  drain(): void;
  /** The number of unfinished calls plus open gRPC connections. */
  readonly pending: number;
}

export type HealthResult = { readonly isHealthy: boolean; readonly body: string };

export type V3Routes = {
  /** Handles /v3/ and /v3beta/. If undefined, those paths return 404. */
  readonly gateway:
    | ((request: IncomingMessage, response: ServerResponse, path: string) => Promise<void>)
    | undefined;
  /**
   * Rejects a gateway request during shutdown, in the gateway's error format and without executing
   * it. Returns false for other paths.
   */
  readonly turnAway: (response: ServerResponse, path: string) => boolean;
  /** Runs the health check at `path`. Returns undefined if there is no such check. */
  readonly health: (path: string, query: string) => Promise<HealthResult> | undefined;
  /** Checks that the sender is the v3 root user. It protects admin routes outside the v3 API. */
  readonly root: RootAuthorizer;
  /** The active alarms. Member IDs are in hex. */
  readonly alarms: () => readonly { readonly memberId: string; readonly alarm: string }[];
  readonly metrics: () => readonly string[];
};
