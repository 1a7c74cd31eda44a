// Transfers a snapshot over a dedicated connection. The sender streams chunks, and the receiver
// replies with one frame once the file is durable.
import type { SnapshotFiles, SnapshotWriter } from '@corral/kv-raft/parts';
import type { SnapshotMeta } from '@corral/raft';
import type { Endpoint, Network, Socket } from '../network/network.js';

const frameType = { chunk: 30, end: 31, stored: 32 } as const;
const emptyPayload = Buffer.alloc(0);

type SnapshotPeer = Pick<Endpoint, 'host' | 'process'> & { readonly snapshots: SnapshotFiles };

/**
 * Sends a snapshot to a follower. Once the file is durable, `onStored` is called in the follower's
 * process. `onDone` tells the sender whether the transfer succeeded.
 */
export function sendSnapshot(
  options: {
    readonly network: Network;
    readonly from: SnapshotPeer;
    readonly to: SnapshotPeer;
    readonly meta: SnapshotMeta;
    readonly onStored: () => void;
  },
  onDone: (succeeded: boolean) => void,
): void {
  const { network, from, to, meta, onStored } = options;
  const file = createSnapshotSink(to.snapshots, meta);
  let isComplete = false;
  const finishFile = (): void => {
    isComplete = true;
    file
      .enqueue((writer) => writer.finish())
      .then(
        () => {
          receiverSocket.send(frameType.stored, emptyPayload);
          onStored();
        },
        () => {
          file.abandon();
          receiverSocket.close();
        },
      );
  };
  let isFinished = false;
  const finish = (succeeded: boolean): void => {
    if (isFinished) return;
    isFinished = true;
    senderSocket.close();
    onDone(succeeded);
  };
  const [senderSocket, receiverSocket]: readonly [Socket, Socket] = network.connect(
    {
      ...from,
      onFrame: (type) => finish(type === frameType.stored),
      onClose: () => finish(false),
    },
    {
      ...to,
      onFrame: (type, payload) => {
        if (type === frameType.chunk) void file.enqueue((writer) => writer.write(payload));
        else finishFile();
      },
      onClose: () => {
        if (!isComplete) file.abandon();
      },
    },
  );
  const sendChunks = async (): Promise<void> => {
    for await (const chunk of from.snapshots.read(meta))
      senderSocket.send(frameType.chunk, Buffer.from(chunk));
    senderSocket.send(frameType.end, emptyPayload);
  };
  sendChunks().catch(() => finish(false));
}

/**
 * Opens the follower's snapshot file, and returns a queue that runs operations on it in order.
 * After one fails, the rest are skipped.
 */
function createSnapshotSink(
  snapshots: SnapshotFiles,
  meta: SnapshotMeta,
): {
  enqueue(step: (writer: SnapshotWriter) => Promise<void>): Promise<void>;
  abandon(): void;
} {
  const opening = snapshots.create(meta);
  let queue: Promise<void> = Promise.resolve();
  return {
    enqueue(step) {
      queue = queue.then(async () => step(await opening));
      queue.catch(() => undefined);
      return queue;
    },
    abandon() {
      queue = queue.catch(() => undefined);
      void this.enqueue((writer) => writer.abandon());
    },
  };
}
