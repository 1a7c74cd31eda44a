// A small state machine that replaces the v3 one in tests. `addCommand(n)` adds n to a total, and
// `slowAddCommand(n)` does the same in n steps. It also records the terms of the entries that it
// applies.
import type { Entry } from '@corral/raft';
import type { SnapshotInProgress } from '@corral/v2-store';
import { LongCommand } from '../../src/member/state/machine.js';
import type { StateMachine } from '../../src/member/state/machine.js';
import { decodeV3Command, isValidRequest } from '../../src/disk/request-codec.js';
import type { V3Command } from '../../src/disk/request-codec.js';

export type CounterState = { readonly total: number; readonly terms: readonly number[] };

export function addCommand(amount: number): V3Command {
  return { type: 1, bytes: Buffer.from([amount]) };
}

export function slowAddCommand(amount: number): V3Command {
  return { type: 2, bytes: Buffer.from([amount]) };
}

export class Counter implements StateMachine {
  readonly tag = 'v3';
  content: CounterState = { total: 0, terms: [] };

  accepts(data: Uint8Array): boolean {
    return isValidRequest(data) && decodeV3Command(data).type <= 2;
  }

  apply({ data, term }: Entry): number | LongCommand {
    const { type, bytes } = decodeV3Command(data);
    const amount = bytes[0] ?? 0;
    if (type === 1) return this.#add(amount, term);
    if (type === 2) return new LongCommand(this.#addSlowly(amount, term));
    throw new Error(`unknown counter command: ${type}`);
  }

  #add(amount: number, term: number): number {
    const { total, terms } = this.content;
    const hasTerm = terms.includes(term);
    this.content = { total: total + amount, terms: hasTerm ? terms : [...terms, term] };
    return this.content.total;
  }

  *#addSlowly(amount: number, term: number): Generator<undefined, number> {
    for (let step = 1; step < amount; step += 1) yield;
    return this.#add(amount, term);
  }

  /** Emits the snapshot one byte per chunk. */
  beginSnapshot(): SnapshotInProgress {
    let rest: Buffer = Buffer.from(JSON.stringify(this.content));
    return {
      next() {
        const chunk = rest.subarray(0, 1);
        rest = rest.subarray(1);
        return chunk.length === 0 ? undefined : chunk;
      },
      cancel: () => undefined,
    };
  }

  restore(chunks: Iterable<Uint8Array> | undefined): void {
    const empty = { total: 0, terms: [] };
    const text = chunks === undefined ? '' : Buffer.concat([...chunks]).toString();
    this.content = chunks === undefined ? empty : (JSON.parse(text) as CounterState);
  }
}
