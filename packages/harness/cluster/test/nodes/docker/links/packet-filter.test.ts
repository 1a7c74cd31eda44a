import { describe, expect, it } from 'vitest';
import { filterTable } from '../../../../src/nodes/docker/links/packet-filter.js';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../../src/model/runtime/runtime.js';

const rule = (overrides: Partial<LinkRule>): LinkRule => ({ ...healthyLinkRule, ...overrides });
const [nodeAddress, peer] = ['10.213.0.1', '10.213.0.2'];

describe('filterTable', () => {
  it('returns empty chains if there are no rules', () => {
    expect(filterTable([], nodeAddress)).toBe(
      '*filter\n:CORRAL - [0:0]\n:CORRAL-IN - [0:0]\nCOMMIT\n',
    );
  });

  it('drops one direction of a cut link at both sender and receiver', () => {
    const sender = filterTable([{ peer, out: rule({ cut: true }), in: undefined }], nodeAddress);
    const receiver = filterTable([{ peer, out: undefined, in: rule({ cut: true }) }], nodeAddress);

    expect(sender).toContain('-A CORRAL -d 10.213.0.2/32 -j DROP\n');
    expect(sender).not.toContain('-s 10.213.0.2');
    expect(receiver).toContain('-A CORRAL -s 10.213.0.2/32 -j DROP\n');
    expect(receiver).not.toContain('-d 10.213.0.2');
  });

  it('refuses new connections with a reset at the receiver only', () => {
    const receiver = filterTable(
      [{ peer, out: undefined, in: rule({ refuse: true }) }],
      nodeAddress,
    );
    const sender = filterTable([{ peer, out: rule({ refuse: true }), in: undefined }], nodeAddress);

    expect(receiver).toContain('-s 10.213.0.2/32 -p tcp --syn -j REJECT --reject-with tcp-reset');
    expect(sender).not.toContain('REJECT');
  });

  it('drops the configured share of outgoing packets', () => {
    const table = filterTable(
      [{ peer, out: rule({ lossRatio: 0.25 }), in: undefined }],
      nodeAddress,
    );

    expect(table).toContain(
      '-d 10.213.0.2/32 -m statistic --mode random --probability 0.250000 -j DROP',
    );
  });

  it('drops a share of incoming packets if the peer is the host', () => {
    const loss = rule({ lossRatio: 0.25 });
    const table = filterTable([{ peer, out: undefined, in: loss, isHost: true }], nodeAddress);

    expect(table.split('\n').filter((line) => line.startsWith('-A'))).toEqual([
      '-A CORRAL -s 10.213.0.2/32 -m statistic --mode random --probability 0.250000 -j DROP',
    ]);
  });

  it("uses a peer's MAC address to match the packets that it forwards", () => {
    const combinedRule = rule({ cut: true, refuse: true, lossRatio: 0.25 });

    const table = filterTable([{ peer, out: undefined, in: combinedRule }], nodeAddress);

    const matchSender = '-A CORRAL-IN -m mac --mac-source 02:42:0a:d5:00:02';
    expect(table.split('\n').filter((line) => line.startsWith('-A CORRAL-IN'))).toEqual([
      `${matchSender} -j DROP`,
      `${matchSender} -p tcp --syn -j REJECT --reject-with tcp-reset`,
      // The sender has already applied the loss to these packets.
      '-A CORRAL-IN -m conntrack --ctdir ORIGINAL --ctorigdst 10.213.0.1/32 -j RETURN',
      '-A CORRAL-IN -m conntrack --ctdir REPLY --ctrepldst 10.213.0.1/32 -j RETURN',
      `${matchSender} -m statistic --mode random --probability 0.250000 -j DROP`,
    ]);
  });
});
