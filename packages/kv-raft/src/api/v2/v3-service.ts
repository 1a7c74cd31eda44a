// The v3 API as the rest of a member sees it: connections of its own, and routes among those of HTTP/1.1.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { TakeHttp2 } from '@corral/kit';
import type { RootGate } from '../../auth/gate.js';

export interface V3Service {
  readonly routes: V3Routes;
  readonly take: TakeHttp2;
  /** Clients come from now on. */
  start?(): void;
  /** Sends clients elsewhere; calls that are open go on. */
  retire(): void;
  /** From now on it takes no new calls, and ends those that wait for news. */
  drain(): void;
  /** Calls that have yet to end, and connections of gRPC. */
  readonly pending: number;
}

export type HealthAnswer = { readonly isHealthy: boolean; readonly body: string };

export type V3Routes = {
  /** Answers below /v3/ and /v3beta/; default 404. */
  readonly gateway:
    | ((request: IncomingMessage, response: ServerResponse, path: string) => Promise<void>)
    | undefined;
  /** Refuses a request of the gateway in its own words, before anything of it is taken; false for other paths. */
  readonly turnAway: (response: ServerResponse, path: string) => boolean;
  /** Undefined for a path that is no health check. */
  readonly health: (path: string, query: string) => Promise<HealthAnswer> | undefined;
  /** The root of the v3 API, for routes outside of it. */
  readonly root: RootGate;
  /** Active ones; ids are hex. */
  readonly alarms: () => readonly { readonly memberId: string; readonly alarm: string }[];
  /** Lines of /metrics. */
  readonly metrics: () => readonly string[];
};
