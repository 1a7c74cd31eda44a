// Translates a node's rate limits into a tc script. Does no I/O. Each limited peer has one htb class,
// whose ID is the last octet of the peer's address. (tc-htb(8), tc-tbf(8))
//
// Deleting a qdisc drops its packets, and TCP retransmits them only after a timeout that the slow link
// has inflated to many seconds. So a rate limit is changed in place, and its queue is drained before
// its class is deleted. That takes a tbf qdisc, because an htb class keeps waiting at its old rate.
import { device } from './netfilter.js';
import type { PeerRules } from './netfilter.js';

type LimitedPeer = {
  readonly id: string;
  readonly peer: string;
  readonly macAddress: string | undefined;
  readonly bytesPerSecond: number;
};

/**
 * The handle of the root qdisc. It contains a letter, so it cannot collide with the peers' handles, which
 * have only digits.
 */
const root = 'c0:';
const unlimitedRate = '10gbit';
const burst = '16kb';

/**
 * Returns an idempotent shell script that sets all traffic shaping of a node's outgoing packets.
 * `prefix` is the first three octets of the nodes' addresses. Once added, the root qdisc stays, because
 * replacing it drops the packets of all links for a moment. Without classes it has no effect.
 */
export function trafficScript(rules: readonly PeerRules[], prefix: string): string {
  const limited = rules.flatMap(({ peer, macAddress, out }): LimitedPeer[] => {
    if (out?.bytesPerSecond === undefined) return [];
    const bytesPerSecond = Math.max(1, Math.round(out.bytesPerSecond));
    return [{ id: peer.slice(prefix.length + 1), peer, macAddress, bytesPerSecond }];
  });
  return `set -e
qdiscs=$(tc qdisc show dev ${device})
has_qdisc() { case $qdiscs in *"qdisc $1 "*) true ;; *) false ;; esac; }
if ! has_qdisc 'htb ${root}'; then
  tc qdisc del dev ${device} root 2>/dev/null || true
  ${limited.length === 0 ? 'exit 0' : `tc qdisc add dev ${device} root handle ${root} htb`}
fi
set_rate() { tc qdisc replace dev ${device} parent ${root}$1 handle $1: tbf rate $2 burst ${burst} limit 4mb; }
change_rate() {
  set_rate $1 $2
  # The kernel looks at the queue again only when it gets a packet. Port 9 is the discard service.
  bash -c "echo >/dev/udp/${prefix}.$1/9" 2>/dev/null || true
}
wait_until_drained() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    tc -s class show dev ${device} classid ${root}$1 | grep -q 'backlog [1-9]' || break
    sleep 0.05
  done
}
classes=$(tc class show dev ${device} | sed -n 's/^class htb ${root}\\([0-9]*\\) .*/\\1/p')
for id in $classes; do
  case ' ${limited.map(({ id }) => id).join(' ')} ' in *" $id "*) continue ;; esac
  if has_qdisc "tbf $id:"; then change_rate $id ${unlimitedRate}; fi
  tc filter del dev ${device} parent ${root} prio $id 2>/dev/null || true
  if has_qdisc "tbf $id:"; then wait_until_drained $id; fi
  tc class del dev ${device} classid ${root}$id
done
${limited.map(limitPeerScript).join('\n')}`;
}

function limitPeerScript({ id, peer, macAddress, bytesPerSecond }: LimitedPeer): string {
  const rate = `${bytesPerSecond * 8}bit`;
  const setClass = (limit?: string): string =>
    `tc class replace dev ${device} parent ${root} classid ${root}${id} htb quantum 60000 rate ` +
    (limit === undefined ? unlimitedRate : `${limit} burst ${burst} cburst ${burst}`);
  const addFilter = (match: string): string =>
    `tc filter add dev ${device} parent ${root} protocol ip prio ${id} u32 match ${match} flowid ${root}${id}`;
  // The peer's MAC address may change while its class exists. tc prints its last four bytes as one word.
  const ensureMacFilter =
    macAddress === undefined
      ? ''
      : `tc filter show dev ${device} parent ${root} prio ${id} | grep -q '${macAddress.replaceAll(':', '').slice(4)}/ffffffff at -12' ||
  ${addFilter(`ether dst ${macAddress}`)}`;
  // Update the rate limiter (a tbf qdisc) only if the rate has changed, because each update lets a new burst
  // through. On a kernel without tbf, limit the rate with the htb class instead.
  return `if has_qdisc 'tbf ${id}:'; then
  tc -json qdisc show dev ${device} | grep -q '"handle":"${id}:"[^}]*"rate":${bytesPerSecond},' || change_rate ${id} ${rate}
elif echo "$classes" | grep -qx ${id}; then
  ${setClass(rate)}
else
${setClass()}
set_rate ${id} ${rate} 2>/dev/null || ${setClass(rate)}
${addFilter(`ip dst ${peer}/32`)}
fi
${ensureMacFilter}`;
}
