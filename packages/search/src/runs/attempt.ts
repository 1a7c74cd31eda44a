// One run of a command, with everything that it and the witness said.
import { haveCommonKeys } from '@corral/witness';
import type { Failure, ProtocolName, Seen } from '@corral/witness';

/** A line of output. `at` is a wall time in milliseconds; the text is without colours. */
export type Said = { readonly at: number; readonly text: string };

export type Attempt = {
  readonly protocol: ProtocolName;
  readonly failure: Failure | undefined;
  /** Wall time of its start, in milliseconds. */
  readonly from: number;
  readonly code: number;
  /** It was ended, since it took too long. */
  readonly isHung: boolean;
  readonly lengthMs: number;
  readonly output: readonly Said[];
  readonly seen: readonly Seen[];
  /** Requests of the tests themselves go where nothing fails. */
  readonly usesDirect?: boolean;
  /** When the outage of `late-start` began, in milliseconds since `from`. Absent when nobody tried to connect. */
  readonly outage?: { readonly from: number };
};

/** The time of the slowest run but the first, which compiles what later ones find compiled. */
export function usualLengthMs(plain: readonly Pick<Attempt, 'lengthMs'>[]): number {
  return Math.max(...plain.slice(1).map(({ lengthMs }) => lengthMs));
}

/** The first run took so much longer than the others, as one that compiles does. */
export function compilingMs(plain: readonly Pick<Attempt, 'lengthMs'>[]): number {
  return Math.max(0, (plain[0]?.lengthMs ?? 0) - usualLengthMs(plain));
}

/** The first request after `hit` in which its client asks for the same. */
export function retryOf(hit: Seen, { seen }: Attempt): Seen | undefined {
  const later = seen.filter(({ at }) => at > hit.at);
  // A script starts another process of the same words for it, which is another client.
  const isGone = hit.process !== undefined && later.every(({ client }) => client !== hit.client);
  return later.find(
    ({ text, client, process }) =>
      text === hit.text && (isGone ? process === hit.process : client === hit.client),
  );
}

/** The first request after `hit` that has written one of its keys. */
export function cameFirst(hit: Seen, { seen }: Attempt): Seen | undefined {
  const later = seen.slice(seen.indexOf(hit) + 1);
  return later.find(({ wrote = [] }) => haveCommonKeys(wrote, hit.keys ?? []));
}
