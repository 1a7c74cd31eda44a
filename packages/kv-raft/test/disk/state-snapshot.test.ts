// Tests how a snapshot of the replicated state is split into chunks and sections, and that
// malformed snapshots are rejected.
import type { SnapshotInProgress } from '@corral/v2-store';
import { describe, expect, it, vi } from 'vitest';
import {
  StateSnapshotReader,
  startStateSnapshot,
  hasExtraSections,
} from '../../src/disk/state-snapshot.js';

const state = { index: 7, sessions: [[1, 2, 3, [4]]] } as const;

function fakeMachineSnapshot(...texts: readonly string[]): SnapshotInProgress {
  const remaining = texts.map((text) => Buffer.from(text));
  const next = (maxBytes: number): Uint8Array | undefined => {
    expect(maxBytes).toBe(100);
    return remaining.shift();
  };
  return { next, cancel: vi.fn<() => void>() };
}

function drain(snapshot: SnapshotInProgress): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let chunk = snapshot.next(100); chunk !== undefined; chunk = snapshot.next(100))
    chunks.push(chunk);
  return chunks;
}

function toStrings(chunks: Iterable<Uint8Array>): string[] {
  return Array.from(chunks, (chunk) => Buffer.from(chunk).toString());
}

describe('state snapshots', () => {
  it('uses format 1 for v2-only state, and allows empty chunks', () => {
    const chunks = drain(startStateSnapshot(state, fakeMachineSnapshot('a', '', 'b')));
    const reader = new StateSnapshotReader(chunks);

    expect(hasExtraSections(chunks[0]!)).toBe(false);
    expect(reader.header).toEqual({ format: 1, ...state });
    expect(toStrings(reader.firstSection())).toEqual(['a', '', 'b']);
    expect([...reader.remainingSections()]).toEqual([]);
  });

  it('reads one section per state machine, even if the caller stops early in each', () => {
    const extraSections = [
      { tag: 'v3', source: fakeMachineSnapshot('c', 'd', 'e') },
      { tag: 'v2', source: fakeMachineSnapshot('f') },
    ] as const;
    const chunks = drain(startStateSnapshot(state, fakeMachineSnapshot('a', 'b'), extraSections));
    const reader = new StateSnapshotReader(chunks);

    expect(hasExtraSections(chunks[0]!)).toBe(true);
    expect(reader.header).toEqual({ format: 2, ...state });
    expect(toStrings(reader.firstSection())).toEqual(['a', 'b']);
    const firstChunks: string[] = [];
    for (const { tag, chunks: sectionChunks } of reader.remainingSections()) {
      for (const chunk of sectionChunks) {
        firstChunks.push(`${tag} ${Buffer.from(chunk).toString()}`);
        break;
      }
    }
    expect(firstChunks).toEqual(['v3 c', 'v2 f']);
  });

  it('cancels the unfinished state machine snapshots when it is canceled', () => {
    const sources = [fakeMachineSnapshot(), fakeMachineSnapshot('b'), fakeMachineSnapshot('c')];
    const [v2 = fakeMachineSnapshot(), ...otherSources] = sources;
    const extraSections = otherSources.map((source) => ({ tag: 'v3', source }) as const);
    const snapshot = startStateSnapshot(state, v2, extraSections);
    // Read the header, the end of the v2 section, the next section's tag, and its chunk.
    for (let i = 0; i < 4; i += 1) snapshot.next(100);

    snapshot.cancel();

    expect(sources.map((source) => vi.mocked(source).cancel.mock.calls.length)).toEqual([0, 1, 1]);
  });

  it.each([
    ['is empty', [], 'its header is not readable'],
    ['has an invalid header', ['?'], 'its header is not readable'],
    [
      'has a newer format',
      ['{"format":3}'],
      'its format 3 is from a newer version of Corral: use that version',
    ],
    [
      'ends after a section separator',
      ['{"format":2}', 'a', ''],
      'it ends before the name of a section',
    ],
  ])('rejects a snapshot that %s', (_, chunks, message) => {
    const read = (): unknown => {
      const reader = new StateSnapshotReader(chunks.map((chunk) => Buffer.from(chunk)));
      return [toStrings(reader.firstSection()), ...reader.remainingSections()];
    };

    expect(read).toThrow(message);
    expect(read).toThrow(expect.objectContaining({ code: 'E_SNAPSHOT_CONTENT' }));
  });
});
