// Maintains the connection to one peer. After a disconnect both sides dial, and if both succeed,
// the connection dialed by the lower ID is kept. If the peer closes the connection and the next
// dial gets ECONNREFUSED, the peer's process is reported as exited.
import type { Socket } from 'node:net';
import { backoff, errorFields, errorMessage } from '@corral/kit';
import type { Clock, DialOptions, Logger, Prng, Timer } from '@corral/kit';
import type { NodeId } from '@corral/raft';
import type { PeerAddress, PeerDownReason, PeerStats } from './transport.js';
import type { EncodedFrame, Hello, HelloResponse } from './codec.js';
import { encodeLevel } from './codec.js';
import { dialPeer, discardSocket } from './handshake.js';
import { v3Requirement } from '../disk/format-level.js';
import { Link } from './link.js';
import type { LinkCloseInfo } from './link.js';
import type { PeerMetrics } from './peer-metrics.js';

type PeerConnectionOptions = {
  readonly id: NodeId;
  readonly self: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly prng: Prng;
  readonly dialOptions: DialOptions;
  readonly electionTimeoutMs: number;
  /** The connection is closed if nothing is received for this long. */
  readonly silenceMs: number;
  readonly metrics?: PeerMetrics | undefined;
  readonly onFrame: (type: number, payload: Buffer) => void;
  readonly onPartialFrame: () => void;
  /** This member's `formatLevel`, which says what kinds of log entries it supports. */
  readonly level: number;
  /** Returns the lowest entry level that the peer must support. */
  readonly levelMin: () => number;
  readonly onStartedBefore: () => void;
  readonly onUp: (level: number) => void;
  readonly onDown: (reason: PeerDownReason) => void;
  readonly onRemoved: () => void;
};

const redialInitialMs = 5;
const redialMaxMs = 100;
const clockDifferenceMaxMs = 1_000;
/**
 * The redial delay for a peer that runs too old a version. It can be long, because the peer dials
 * this member once it is upgraded.
 */
const outdatedPeerRedialMs = 5_000;

export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #redialBackoff: { next(): number; reset(): void };
  #urls: readonly string[] = [];
  #peerHasStarted = false;
  #nextUrlIndex = 0;
  #link: Link | undefined;
  #dialingSocket: Socket | undefined;
  #lastDialId = 0;
  /** The ID of the connection attempt that the peer abandoned when both sides last dialed at once. */
  #peerAbandonedDial: number | undefined;
  #redialTimer: Timer | undefined;
  #isClosed = false;
  #failures = 0;
  #lastLoggedReason = '';
  /**
   * Whether the peer closed the last connection, and has closed every new one since. An exiting
   * process does this, so ECONNREFUSED on the next dial proves that the peer has exited.
   */
  #closedByPeer = false;
  /** Whether the last connection timed out, in which case the peer may still be running. */
  #wentSilent = false;
  /** Whether this member has redialed without backoff after a failed dial. This is allowed once per disconnect. */
  #hasRedialedImmediately = false;
  #connectedAt = 0;
  #linkLevel = 0;
  readonly #closedLinkTraffic = {
    sentMessages: 0,
    sentBytes: 0,
    receivedMessages: 0,
    receivedBytes: 0,
  };

  constructor(options: PeerConnectionOptions) {
    this.#options = options;
    const { prng } = options;
    this.#redialBackoff = backoff({
      firstMs: redialInitialMs,
      maxMs: redialMaxMs,
      jitter: 0.3,
      prng,
    });
  }

  get up(): boolean {
    return this.#link !== undefined;
  }

  /**
   * Whether the peer is connected but has sent nothing for an election timeout, because it is
   * paused or partitioned.
   */
  get isSilent(): boolean {
    const { clock, electionTimeoutMs } = this.#options;
    return this.#link !== undefined && clock.now() - this.#link.lastReceivedAt > electionTimeoutMs;
  }

  /** Updates the peer's URLs. If there are none, this member cannot dial, but the peer can still connect. */
  setAddress({ peerUrls: urls, hasStarted = false }: Omit<PeerAddress, 'id'>): void {
    const previousUrls = this.#urls;
    this.#urls = urls;
    this.#peerHasStarted = hasStarted;
    if (previousUrls.length === 0 && urls.length > 0 && this.#link === undefined) this.#dial();
  }

  send(frames: readonly EncodedFrame[]): void {
    if (this.#link !== undefined) this.#link.send(frames);
    else for (const { type } of frames) this.#options.metrics?.recordFailure(type);
  }

  /** Responds to a hello from the peer. If the hello is accepted, the socket becomes the link. */
  handleIncoming(
    socket: Socket,
    {
      rest,
      level,
      dial,
    }: { readonly rest: Buffer; readonly level: number; readonly dial: number | undefined },
    respond: (response: HelloResponse) => void,
  ): void {
    const { id, self } = this.#options;
    if (this.#isClosed) {
      discardSocket(socket);
      return;
    }
    const keepsLocalDial =
      this.#dialingSocket !== undefined && !this.#dialingSocket.connecting && self < id;
    // Reject a connection that the peer has already abandoned because both sides dialed at once. Its hello can
    // arrive late, and must not replace the working connection.
    const isAbandonedDial = dial !== undefined && dial === this.#peerAbandonedDial;
    if (keepsLocalDial || isAbandonedDial) {
      respond({ ok: false, reason: 'simultaneous', message: 'both sides dialed at once' });
      return;
    }
    const abandonedDialField =
      this.#dialingSocket === undefined ? {} : { gaveUp: this.#lastDialId };
    this.#abandonDial();
    // If the peer dials, it has lost the old connection, even if that still looks open here. Close
    // it without redialing. Otherwise the two members would keep replacing each other's connections
    // forever.
    const oldLink = this.#link;
    this.#link = undefined;
    if (oldLink !== undefined) {
      this.#recordClosedLink(oldLink);
      oldLink.destroy('replaced by a newer connection');
      this.#options.onDown('lost');
    }
    const wallTime = this.#options.clock.wallTime();
    respond({ ok: true, wallTime, ...this.#handshakeFields(), ...abandonedDialField });
    this.#attachLink(socket, rest, level);
  }

  /**
   * Closes the connection if the peer's version is too old for the cluster (its entry level is
   * below `levelMin`).
   */
  closeIfOutdated(): void {
    if (this.#linkLevel < this.#options.levelMin())
      this.#link?.destroy('the peer runs an older version');
  }

  stats(): PeerStats {
    const link = this.#link;
    return {
      id: this.#options.id,
      up: link !== undefined,
      sentMessages: this.#closedLinkTraffic.sentMessages + (link?.sentMessages ?? 0),
      sentBytes: this.#closedLinkTraffic.sentBytes + (link?.sentBytes ?? 0),
      receivedMessages: this.#closedLinkTraffic.receivedMessages + (link?.receivedMessages ?? 0),
      receivedBytes: this.#closedLinkTraffic.receivedBytes + (link?.receivedBytes ?? 0),
      failures: this.#failures,
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#abandonDial();
    this.#link?.destroy('this server is shutting down');
  }

  #handshakeFields(): Pick<Hello, 'level' | 'hasStarted'> {
    return {
      ...encodeLevel(this.#options.level),
      ...(this.#peerHasStarted ? { hasStarted: true } : {}),
    };
  }

  #abandonDial(): void {
    this.#redialTimer?.cancel();
    this.#redialTimer = undefined;
    const socket = this.#dialingSocket;
    this.#dialingSocket = undefined;
    socket?.destroy();
  }

  #dial(): void {
    const url = this.#urls[this.#nextUrlIndex % Math.max(1, this.#urls.length)];
    if (this.#isClosed || this.#link !== undefined || this.#dialingSocket !== undefined) return;
    if (url === undefined) return;
    const {
      id: to,
      self: from,
      clusterId,
      clock,
      dialOptions,
      electionTimeoutMs,
      prng,
    } = this.#options;
    // The ID is random, so that a restarted member does not reuse the IDs of its previous process.
    const dial = prng.below(2 ** 32);
    this.#lastDialId = dial;
    const hello = (): Hello => ({
      protocol: 1,
      clusterId,
      from,
      to,
      dial,
      ...this.#handshakeFields(),
    });
    const levelMin = this.#options.levelMin();
    let dialSocket: Socket | undefined;
    const onSocket = (socket: Socket): void => {
      dialSocket = socket;
      this.#dialingSocket = socket;
    };
    void dialPeer({ url, hello, clock, dialOptions, electionTimeoutMs, levelMin, onSocket }).then(
      (result) => {
        if (this.#dialingSocket !== dialSocket) {
          if (result.kind === 'up') discardSocket(result.socket);
          return;
        }
        this.#dialingSocket = undefined;
        if (result.kind === 'up') {
          this.#warnOnClockDifference(result.clockDifferenceMs);
          if (result.hasStarted) this.#options.onStartedBefore();
          this.#peerAbandonedDial = result.abandonedDial;
          this.#attachLink(result.socket, result.rest, result.level);
          return;
        }
        if (result.kind === 'outdated') {
          this.#onOutdatedPeer();
          return;
        }
        this.#nextUrlIndex += 1;
        this.#failures += 1;
        const hasExited = result.kind === 'connection-refused' && this.#closedByPeer;
        // An exiting process may briefly accept connections and then close them. So if the peer
        // closed this dial, it is still unknown whether it has exited.
        const mayBeExiting = this.#closedByPeer && result.kind === 'failed' && result.closedByPeer;
        if (!mayBeExiting) this.#closedByPeer = false;
        if (hasExited) this.#options.onDown('refused');
        // If a silent peer now refuses or closes the connection, it is not just paused. Report it
        // as lost.
        const isPeerGone =
          result.kind === 'connection-refused' || (result.kind === 'failed' && result.closedByPeer);
        if (this.#wentSilent && isPeerGone) {
          this.#wentSilent = false;
          this.#options.onDown('lost');
        }
        if (result.kind === 'rejected') this.#onRejection(result.response);
        if (result.kind === 'failed') this.#logDialFailure(url, result.reason);
        // If the peer was exiting, its listener is closed by now. Redial without a delay to find out.
        if (mayBeExiting && !this.#hasRedialedImmediately) {
          this.#hasRedialedImmediately = true;
          this.#dial();
        } else this.#dialLater();
      },
    );
  }

  /**
   * Warns if the peer's clock differs from the local one, because keys expire by the leader's
   * clock. (etcd 2.3, rafthttp/probing_status.go)
   */
  #warnOnClockDifference(differenceMs: number): void {
    if (differenceMs <= clockDifferenceMaxMs) return;
    const { id, logger } = this.#options;
    logger.warn('the clocks of two members differ: keys may expire early or late', {
      peer: id,
      differenceMs: Math.round(differenceMs),
    });
  }

  #onOutdatedPeer(): void {
    const { id, logger } = this.#options;
    const reason = `it needs ${v3Requirement}`;
    if (this.#lastLoggedReason !== reason) {
      logger.warn('a peer runs a version that is too old for this cluster', { peer: id, reason });
    }
    this.#lastLoggedReason = reason;
    this.#dialLater(outdatedPeerRedialMs);
  }

  #dialLater(afterMs = this.#redialBackoff.next()): void {
    if (this.#isClosed || this.#link !== undefined) return;
    this.#redialTimer?.cancel();
    this.#redialTimer = this.#options.clock.setTimer(afterMs, () => {
      this.#redialTimer = undefined;
      this.#dial();
    });
  }

  #onRejection(response: HelloResponse & { readonly ok: false }): void {
    const { id, logger, onRemoved } = this.#options;
    if (response.reason === 'simultaneous') return;
    if (response.reason === 'removed') onRemoved();
    if (this.#lastLoggedReason !== response.message) {
      this.#lastLoggedReason = response.message;
      logger.warn('a peer rejected the handshake', { peer: id, reason: response.message });
    }
  }

  /** Logs failed TLS dials, because a certificate problem will not go away on a retry. */
  #logDialFailure(url: string, reason: string): void {
    if (!url.startsWith('https:') || this.#lastLoggedReason === reason) return;
    this.#lastLoggedReason = reason;
    this.#options.logger.warn('cannot connect to a peer', { url, reason });
  }

  #attachLink(socket: Socket, rest: Buffer, level: number): void {
    const { clock, electionTimeoutMs, silenceMs, metrics, onFrame, onPartialFrame, onUp, logger } =
      this.#options;
    const link: Link = new Link({
      socket,
      clock,
      silenceMs,
      pingMs: electionTimeoutMs / 4,
      metrics,
      onFrame: (type, payload) => {
        // Ignore frames from a link that has been replaced.
        if (this.#link !== link) return;
        try {
          onFrame(type, payload);
        } catch (error) {
          logger.warn('a peer sent an unreadable message', errorFields(error));
          link.destroy(errorMessage(error));
        }
      },
      onPartialFrame: () => {
        if (this.#link === link) onPartialFrame();
      },
      onClose: (info) => this.#onLinkClosed(link, info),
    });
    this.#link = link;
    this.#linkLevel = level;
    this.#lastLoggedReason = '';
    this.#closedByPeer = false;
    this.#wentSilent = false;
    this.#connectedAt = clock.now();
    onUp(level);
    link.start(rest);
  }

  #onLinkClosed(link: Link, info: LinkCloseInfo): void {
    if (this.#link !== link) return;
    this.#recordClosedLink(link);
    this.#link = undefined;
    if (this.#isClosed) return;
    const { logger, clock, onDown } = this.#options;
    logger.debug('connection to a peer closed', { reason: info.reason });
    this.#closedByPeer = info.closedByPeer;
    this.#wentSilent = info.silent;
    this.#hasRedialedImmediately = false;
    onDown(info.silent ? 'silent' : 'lost');
    // Back off if the connection closed right after it opened, to avoid a tight dial loop.
    if (clock.now() - this.#connectedAt < redialMaxMs) {
      this.#dialLater();
      return;
    }
    this.#redialBackoff.reset();
    // Dial immediately, so that the cluster finds out at once if the peer has exited.
    this.#dial();
  }

  #recordClosedLink(link: Link): void {
    this.#closedLinkTraffic.sentMessages += link.sentMessages;
    this.#closedLinkTraffic.sentBytes += link.sentBytes;
    this.#closedLinkTraffic.receivedMessages += link.receivedMessages;
    this.#closedLinkTraffic.receivedBytes += link.receivedBytes;
    this.#failures += 1;
  }
}
