// Metrics for the traffic with one peer, labeled with etcd's message type names. (etcd 2.3
// documentation, metrics.md, rafthttp)
import type { Counter, DurationHistogram } from '@corral/kit';
import type { NodeId } from '@corral/raft';
import { frameType } from './codec.js';

const messageTypes: ReadonlyMap<number, string> = new Map([
  [frameType.ping, 'MsgLinkHeartbeat'],
  [frameType.voteRequest, 'MsgVote'],
  [frameType.voteReply, 'MsgVoteResp'],
  [frameType.append, 'MsgApp'],
  [frameType.appendReply, 'MsgAppResp'],
  [frameType.heartbeat, 'MsgHeartbeat'],
  [frameType.heartbeatReply, 'MsgHeartbeatResp'],
  [frameType.timeoutNow, 'MsgTimeoutNow'],
  [frameType.propose, 'MsgProp'],
  [frameType.handOn, 'MsgProp'],
  [frameType.proposeChange, 'MsgProp'],
  [frameType.readIndex, 'MsgReadIndex'],
  [frameType.readIndexAnswer, 'MsgReadIndexResp'],
  [frameType.snapshotEnd, 'MsgSnap'],
]);

export type TrafficMetrics = {
  readonly messagesSent: DurationHistogram;
  readonly messagesFailed: Counter;
  readonly peerFailures: Counter;
  readonly peerBytesSent: Counter;
  readonly peerBytesReceived: Counter;
};

export class PeerMetrics {
  readonly #metrics: TrafficMetrics;
  readonly #id: NodeId;
  readonly #isMember: () => boolean;
  /** Label strings by frame type, cached because every message needs them. */
  readonly #labels = new Map<number, string>();

  /** Nothing is counted while `isMember` returns false, because anyone can connect with any ID. */
  constructor(metrics: TrafficMetrics, id: NodeId, isMember: () => boolean) {
    this.#metrics = metrics;
    this.#id = id;
    this.#isMember = isMember;
  }

  /**
   * Records a sent message. `durationMs` is the time until the operating system accepted it, or for
   * a snapshot, until the peer had it on disk.
   */
  recordSent(type: number, durationMs: number): void {
    if (this.#isMember()) this.#metrics.messagesSent.add(durationMs, this.#getLabels(type));
  }

  recordFailure(type: number): void {
    if (!this.#isMember()) return;
    this.#metrics.messagesFailed.add(this.#getLabels(type));
    this.#metrics.peerFailures.add(`To="${this.#id}"`);
  }

  recordBytesSent(bytes: number): void {
    if (this.#isMember()) this.#metrics.peerBytesSent.add(`To="${this.#id}"`, bytes);
  }

  recordBytesReceived(bytes: number): void {
    if (this.#isMember()) this.#metrics.peerBytesReceived.add(`From="${this.#id}"`, bytes);
  }

  #getLabels(type: number): string {
    let labels = this.#labels.get(type);
    if (labels === undefined) {
      const name = messageTypes.get(type) ?? 'MsgOther';
      labels = `sendingType="message",remoteID="${this.#id}",msgType="${name}"`;
      this.#labels.set(type, labels);
    }
    return labels;
  }
}
