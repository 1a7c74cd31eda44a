// Transfers a snapshot over a dedicated connection. The sender streams chunks, and the receiver
// replies with one frame once the file is durable.
import type { SnapshotFiles, SnapshotWriter } from '@corral/kv-raft/parts';
import type { SnapshotMeta } from '@corral/raft';
import type { End, Network, Socket } from '../network/network.js';

const frame = { chunk: 30, end: 31, stored: 32 } as const;
const none = Buffer.alloc(0);

/** A process and its snapshot storage. */
type Place = Pick<End, 'host' | 'process'> & { readonly snapshots: SnapshotFiles };

/**
 * Sends a snapshot. `onDone` tells the sender whether the follower has stored it, and `onStored` is
 * called on the follower's side.
 */
export function sendSnapshot(
  options: {
    readonly network: Network;
    readonly from: Place;
    readonly to: Place;
    readonly meta: SnapshotMeta;
    readonly onStored: () => void;
  },
  done: (arrived: boolean) => void,
): void {
  const { network, from, to, meta, onStored } = options;
  const file = newFile(to.snapshots, meta);
  let isComplete = false;
  const store = (): void => {
    isComplete = true;
    file
      .next((writer) => writer.finish())
      .then(
        () => {
          theirs.send(frame.stored, none);
          onStored();
        },
        () => {
          file.abandon();
          theirs.close();
        },
      );
  };
  let over = false;
  const finish = (arrived: boolean): void => {
    if (over) return;
    over = true;
    mine.close();
    done(arrived);
  };
  const [mine, theirs]: readonly [Socket, Socket] = network.connect(
    {
      ...from,
      onFrame: (type) => finish(type === frame.stored),
      onClose: () => finish(false),
    },
    {
      ...to,
      onFrame: (type, payload) => {
        if (type === frame.chunk) void file.next((writer) => writer.write(payload));
        else store();
      },
      // Discard the file if the connection closed before the snapshot was complete.
      onClose: () => {
        if (!isComplete) file.abandon();
      },
    },
  );
  const read = async (): Promise<void> => {
    for await (const chunk of from.snapshots.read(meta)) mine.send(frame.chunk, Buffer.from(chunk));
    mine.send(frame.end, none);
  };
  read().catch(() => finish(false));
}

/** Opens the follower's snapshot file. Steps run one after another, and a failed step cancels the later ones. */
function newFile(
  snapshots: SnapshotFiles,
  meta: SnapshotMeta,
): {
  next(act: (writer: SnapshotWriter) => Promise<void>): Promise<void>;
  abandon(): void;
} {
  const opening = snapshots.create(meta);
  let written: Promise<void> = Promise.resolve();
  return {
    next(act) {
      written = written.then(async () => act(await opening));
      written.catch(() => undefined);
      return written;
    },
    abandon() {
      written = written.catch(() => undefined);
      void this.next((writer) => writer.abandon());
    },
  };
}
