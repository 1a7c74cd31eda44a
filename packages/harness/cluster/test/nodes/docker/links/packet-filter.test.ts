import { describe, expect, it } from 'vitest';
import { filterTables } from '../../../../src/nodes/docker/links/packet-filter.js';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../../src/model/runtime/runtime.js';

const rule = (overrides: Partial<LinkRule>): LinkRule => ({ ...healthyLinkRule, ...overrides });
const [nodeAddress, peer] = ['10.213.0.1', '10.213.0.2'];

describe('filterTables', () => {
  it('returns empty chains if there are no rules', () => {
    expect(filterTables([], nodeAddress)).not.toContain('-A ');
  });

  it('drops one direction of a cut link at both sender and receiver', () => {
    const sender = filterTables([{ peer, out: rule({ cut: true }), in: undefined }], nodeAddress);
    const receiver = filterTables([{ peer, out: undefined, in: rule({ cut: true }) }], nodeAddress);

    expect(sender).toContain('-A CORRAL -d 10.213.0.2/32 -j DROP\n');
    expect(sender).not.toContain('-s 10.213.0.2');
    expect(receiver).toContain('-A CORRAL-IN -s 10.213.0.2/32 -j DROP\n');
    expect(receiver).not.toContain('-d 10.213.0.2');
  });

  it('refuses new connections with a reset at the receiver only', () => {
    const receiver = filterTables(
      [{ peer, out: undefined, in: rule({ refuse: true }) }],
      nodeAddress,
    );
    const sender = filterTables(
      [{ peer, out: rule({ refuse: true }), in: undefined }],
      nodeAddress,
    );

    expect(receiver).toContain('-s 10.213.0.2/32 -p tcp --syn -j REJECT --reject-with tcp-reset');
    expect(sender).not.toContain('REJECT');
  });

  it('drops the configured share of outgoing packets', () => {
    const table = filterTables(
      [{ peer, out: rule({ lossRatio: 0.25 }), in: undefined }],
      nodeAddress,
    );

    expect(table).toContain(
      '-d 10.213.0.2/32 -m statistic --mode random --probability 0.250000 -j DROP',
    );
  });

  it('drops a share of incoming packets if the peer is the host', () => {
    const loss = rule({ lossRatio: 0.25 });
    const table = filterTables([{ peer, out: undefined, in: loss, isHost: true }], nodeAddress);

    expect(table.split('\n').filter((line) => line.startsWith('-A'))).toEqual([
      '-A CORRAL-IN -s 10.213.0.2/32 -m statistic --mode random --probability 0.250000 -j DROP',
    ]);
  });

  it("uses a peer's MAC address to match the packets that it forwards", () => {
    const combinedRule = rule({ cut: true, refuse: true, lossRatio: 0.25 });

    const table = filterTables(
      [{ peer, macAddress: '02:42:0a:d5:00:02', out: undefined, in: combinedRule }],
      nodeAddress,
    );

    const sender = '-m mac --mac-source 02:42:0a:d5:00:02';
    expect(
      table
        .split('*mangle')[1]
        ?.split('\n')
        .filter((line) => line.includes(sender)),
    ).toEqual([
      `-A CORRAL-IN ${sender} -j DROP`,
      `-A CORRAL-IN ${sender} -j MARK --set-xmark 0x1000/0x1000`,
      // The sender has already applied the loss to the packets for the node's own address.
      `-A CORRAL-IN ! -d 10.213.0.1/32 ${sender} -m statistic --mode random --probability 0.250000 -j DROP`,
    ]);
  });
});
