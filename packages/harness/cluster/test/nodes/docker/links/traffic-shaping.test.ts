// Runs the traffic script with a fake tc(8). e2e/tests/harness/container-links.ts tests it on a real kernel.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../../src/model/runtime/runtime.js';
import { trafficScript } from '../../../../src/nodes/docker/links/traffic-shaping.js';
import { createTempDir } from '../../../support/temp-dir.js';

type Kernel = {
  /** The existing limit of the link to peer 2. */
  readonly bytesPerSecond?: number;
  readonly hasTbf?: boolean;
  /** The last four bytes of the MAC address in the existing filter. */
  readonly filteredMac?: string;
};

/** `rules` are for the packets to each peer, by its last octet. Returns the commands that changed something. */
function runScript(
  rules: Readonly<Record<number, Partial<LinkRule>>>,
  { bytesPerSecond, hasTbf = true, filteredMac = '0ad50002' }: Kernel = {},
): readonly string[] {
  const dir = createTempDir();
  const [qdiscs, classes] =
    bytesPerSecond === undefined
      ? ['qdisc noqueue 0: root', '']
      : [
          `qdisc htb c0: root\n${hasTbf ? 'qdisc tbf 2: parent c0:2' : ''}`,
          'class htb c0:2 root leaf 2:',
        ];
  const tc = `case "$*" in
'qdisc show'*) echo '${qdiscs}' ;;
'-json qdisc show'*) echo '[{"kind":"tbf","handle":"2:","options":{"rate":${bytesPerSecond ?? 0},"burst":1}}]' ;;
'filter show'*) echo '${classes && `match ${filteredMac}/ffffffff at -12`}' ;;
*'class show'*) echo '${classes}' ;;
*) case "$*" in *tbf*) ${hasTbf} || exit 2 ;; esac; echo "$*" >>"${dir}/log" ;;
esac`;
  for (const [name, text] of Object.entries({ tc, bash: `echo wake >>"${dir}/log"` }))
    writeFileSync(join(dir, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  writeFileSync(join(dir, 'log'), '');
  const peerRules = Object.entries(rules).map(([octet, rule]) => ({
    peer: `10.213.0.${octet}`,
    macAddress: `02:42:0a:d5:00:${octet.padStart(2, '0')}`,
    out: { ...healthyLinkRule, ...rule },
    in: { ...healthyLinkRule, bytesPerSecond: 1 },
  }));
  execFileSync('sh', ['-c', trafficScript(peerRules, '10.213.0')], {
    env: { PATH: `${dir}:${process.env['PATH'] ?? ''}` },
  });
  return readFileSync(join(dir, 'log'), 'utf8').trim().replaceAll(' dev eth0', '').split('\n');
}

it('adds nothing if no outgoing link has a rate limit', () => {
  expect(runScript({ 2: { cut: true, delayMs: 80 } })).toEqual(['qdisc del root']);
});

it('limits the rate to each peer separately, in bits per second', () => {
  const log = runScript({ 2: { bytesPerSecond: 125_000 }, 13: { bytesPerSecond: 1_000 } }).join();

  expect(log).toContain('parent c0:2 handle 2: tbf rate 1000000bit');
  expect(log).toContain('match ip dst 10.213.0.2/32 flowid c0:2');
  expect(log).toContain('match ether dst 02:42:0a:d5:00:02 flowid c0:2');
  expect(log).toContain('parent c0:13 handle 13: tbf rate 8000bit');
  expect(log).toContain('match ip dst 10.213.0.13/32 flowid c0:13');
});

it('limits the rate with the class if the kernel lacks tbf', () => {
  expect(runScript({ 2: { bytesPerSecond: 1_000 } }, { hasTbf: false }).join()).toContain(
    'classid c0:2 htb quantum 60000 rate 8000bit',
  );
});

it('changes a rate limit in place, which keeps its queue', () => {
  expect(runScript({ 2: { bytesPerSecond: 1_000 } }, { bytesPerSecond: 10_000 })).toEqual([
    expect.stringMatching(/^qdisc replace parent c0:2 handle 2: tbf rate 8000bit /),
    'wake',
  ]);
});

it("adds a filter if the peer's MAC address has changed", () => {
  const kernel = { bytesPerSecond: 1_000, filteredMac: '12345678' };

  expect(runScript({ 2: { bytesPerSecond: 1_000 } }, kernel)).toEqual([
    expect.stringMatching(/^filter add .* ether dst 02:42:0a:d5:00:02 flowid c0:2$/),
  ]);
});

it('lifts a rate limit before it deletes the class', () => {
  expect(runScript({}, { bytesPerSecond: 1_000 })).toEqual([
    expect.stringMatching(/^qdisc replace parent c0:2 handle 2: tbf rate 10gbit /),
    'wake',
    'filter del parent c0: prio 2',
    'class del classid c0:2',
  ]);
});

it('leaves an unchanged rate limit alone, because a change would allow a new burst', () => {
  expect(runScript({ 2: { bytesPerSecond: 1_000 } }, { bytesPerSecond: 1_000 })).toEqual(['']);
});

it('keeps the class that limits the rate on a kernel without tbf', () => {
  const kernel = { bytesPerSecond: 1_000, hasTbf: false };

  expect(runScript({ 2: { bytesPerSecond: 1_000 } }, kernel)).toEqual([
    expect.stringMatching(/^class replace parent c0: classid c0:2 .* rate 8000bit /),
  ]);
});
