// In-memory snapshot files for a transport to read and write.
import type { SnapshotMeta } from '@corral/raft';
import type { SnapshotWriter } from '../../../src/disk/storage.js';
import type { SnapshotFiles } from '../../../src/peer/transport.js';

export class MemorySnapshots implements SnapshotFiles {
  /** The chunks of each snapshot, by log index. */
  readonly files = new Map<number, Uint8Array[]>();
  openWriters = 0;
  abandonedWriters = 0;
  /** Called before each chunk is read or written. */
  beforeChunk: (operation: 'read' | 'write') => void | Promise<void> = () => undefined;

  async *read(meta: SnapshotMeta): AsyncIterable<Uint8Array> {
    for (const chunk of this.files.get(meta.index) ?? []) {
      await this.beforeChunk('read');
      yield chunk;
    }
  }

  create(meta: SnapshotMeta): Promise<SnapshotWriter> {
    const chunks: Uint8Array[] = [];
    this.openWriters += 1;
    return Promise.resolve({
      write: async (chunk: Uint8Array) => {
        await this.beforeChunk('write');
        chunks.push(Buffer.from(chunk));
      },
      finish: () => {
        this.openWriters -= 1;
        this.files.set(meta.index, chunks);
        return Promise.resolve();
      },
      abandon: () => {
        this.openWriters -= 1;
        this.abandonedWriters += 1;
        return Promise.resolve();
      },
    });
  }

  text(index: number): string | undefined {
    const chunks = this.files.get(index);
    return chunks === undefined ? undefined : Buffer.concat(chunks).toString();
  }
}
