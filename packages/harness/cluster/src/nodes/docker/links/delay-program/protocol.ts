// The requests that the delay program accepts on its Unix socket. A connection carries one request as
// a line of JSON. The response is a line with `ok`, or with the reason why the kernel cannot queue packets.

/** The delay of the packets from one peer, which iptables sends to the netfilter queue `queue`. */
export type QueueDelay = {
  readonly queue: number;
  readonly delayMs: number;
  readonly jitterMs: number;
  /** Undefined means unlimited. */
  readonly bytesPerSecond?: number | undefined;
};

/**
 * A request to the delay program. A list replaces all delays. `stop` releases all packets and ends the
 * program, without a response.
 */
export type DelayRequest = readonly QueueDelay[] | 'stop';

/**
 * The lowest queue number. A peer's queue is this number plus the last octet of the peer's address. The
 * number is high because other programs tend to use low ones.
 */
export const firstQueue = 0xc000;
export const queueCount = 256;
/**
 * The queues for packets from and to client containers. No peer uses them, because no node's address ends in
 * 254 or 255.
 */
export const clientQueues = { in: firstQueue + 254, out: firstQueue + 255 };
