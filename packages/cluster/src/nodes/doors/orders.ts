// What the keeper tells the thread of its doors, and what comes back.
import type { FailureOrder } from '../../model/runtime/request-failures.js';
import type { DoorPlan, DoorState } from './door.js';

export type Order =
  | {
      readonly kind: 'set';
      readonly node: string;
      readonly plan: DoorPlan;
      readonly state: DoorState;
    }
  | { readonly kind: 'remove' | 'reset' | 'probe'; readonly node: string }
  /** Of all doors. */
  | { readonly kind: 'watch' | 'forget' | 'unwatched' | 'used' }
  | { readonly kind: 'fail'; readonly failure: FailureOrder }
  | { readonly kind: 'ports'; readonly ports: readonly number[] }
  /** The answer to the oldest `RouteWish`. */
  | { readonly kind: 'route'; readonly urls: readonly string[] }
  /** The answer to a wish. */
  | { readonly kind: 'killed'; readonly wish: number; readonly error?: string | undefined };

export type Request = { readonly id: number; readonly order: Order };

export type Answer = {
  readonly id: number;
  readonly result?: unknown;
  /** Its message. */
  readonly error?: string;
};

/** What the thread asks of the keeper: the member at this URL is to die as the leader. */
export type Wish = { readonly wish: number; readonly toKill: string };

/** The thread asks where a connection to a port of localhost should go. */
export type RouteWish = { readonly wantsRoute: true };
