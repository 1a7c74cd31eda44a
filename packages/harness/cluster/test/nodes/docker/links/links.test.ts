// Tests how container links handle a kernel that lacks a feature. runtime.contract.ts tests them on
// a real kernel.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DockerLinks } from '../../../../src/nodes/docker/links/links.js';
import type { DockerLinksOptions } from '../../../../src/nodes/docker/links/links.js';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { testPlan } from '../../../support/plan.js';

const plan = testPlan({ name: 'plain', central: 2, runtime: 'docker' });

it('rejects a delay without changing links if the kernel lacks netem', async () => {
  const scripts: string[] = [];
  const links = new DockerLinks({
    plan,
    run: (_node, script) => {
      scripts.push(script);
      const stdout = 'Error: Specified qdisc kind is unknown.\n';
      return Promise.resolve({ code: 2, stdout, stderr: '' });
    },
  });

  const result = links.setRule({ from: 'n1', to: 'n2' }, { ...healthyLinkRule, delayMs: 50 });

  await expect(result).rejects.toMatchObject({
    code: 'E_FAULT_UNAVAILABLE',
    message:
      "delay is not available here, because this machine's kernel has no netem " +
      '(Error: Specified qdisc kind is unknown.); a rate limit is available',
    remedies: expect.arrayContaining(['corral fault slow n1:n2 --rate 64kbit -n plain']) as unknown,
  });
  expect(scripts).toHaveLength(1);
});

it("suggests process nodes, but not the host's modprobe, if a virtual machine on Linux lacks netem", async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'process nodes need Linux');
  const links = new DockerLinks({
    plan: { ...plan, isEngineInVm: true },
    run: () => Promise.resolve({ code: 2, stdout: '', stderr: '' }),
  });

  const result = links.setRule({ from: 'n1', to: 'n2' }, { ...healthyLinkRule, delayMs: 50 });

  await expect(result).rejects.toMatchObject({
    remedies: [
      'corral fault slow n1:n2 --rate 64kbit -n plain',
      'corral up OTHER-NAME --runtime process  # supports delays',
    ],
  });
});

/** Returns links whose scripts all succeed, and the list of those scripts. */
function createRecordingLinks(): readonly [DockerLinks, readonly string[]] {
  const scripts: string[] = [];
  const run: DockerLinksOptions['run'] = (_node, script) => {
    scripts.push(script);
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  };
  return [new DockerLinks({ plan, run }), scripts];
}

it('leaves no delay behind if two delays on one link are healed together', async () => {
  const [links, scripts] = createRecordingLinks();
  const link = { from: 'n1', to: 'n2' };
  await links.setRule(link, { ...healthyLinkRule, delayMs: 80 });

  await Promise.all([
    links.setRule(link, { ...healthyLinkRule, delayMs: 50 }),
    links.setRule(link, healthyLinkRule),
  ]);
  await links.apply('n1');

  expect(scripts.at(-1)).not.toContain('netem');
});

it("checks a node's support for delays once for concurrent rules, because two checks would collide", async () => {
  const [links, scripts] = createRecordingLinks();

  await Promise.all(
    ['n2', 'n3'].map((to) => links.setRule({ from: 'n1', to }, { ...healthyLinkRule, delayMs: 5 })),
  );

  expect(scripts.filter((script) => script.includes('dev lo'))).toHaveLength(1);
});

it("retries the removal of a client's packet loss if it failed", async () => {
  const codes = [0, 1, 0];
  const links = new DockerLinks({
    plan,
    run: () => Promise.resolve({ code: codes.shift() ?? 0, stdout: '', stderr: '' }),
  });
  const link = { from: 'client', to: 'n1' };
  await links.setClientLoss(link, 0.5);

  await expect(links.setClientLoss(link, 0)).rejects.toThrow('cannot apply the link rules');
  await links.setClientLoss(link, 0);

  expect(codes).toEqual([]);
});

/**
 * Returns links whose scripts run on the host with a fake ss(8). It lists one connection before the
 * reset, and `connectionsAfter` afterwards.
 */
function createLinksWithFakeSs(connectionsAfter: string): DockerLinks {
  const binDir = createTempDir();
  const connectionsBefore = '0 0 10.0.0.1:2380 10.0.0.2:4000';
  const script = `#!/bin/sh
if [ "$1" = -K ]; then touch "$ASKED"
elif [ -e "$ASKED" ]; then echo '${connectionsAfter}'
else echo '${connectionsBefore}'
fi
`;
  writeFileSync(join(binDir, 'ss'), script, { mode: 0o755 });
  writeFileSync(join(binDir, 'lsns'), '#!/bin/sh\necho 1\n', { mode: 0o755 });
  writeFileSync(join(binDir, 'nsenter'), '#!/bin/sh\nshift 3\nexec "$@"\n', { mode: 0o755 });
  return new DockerLinks({
    plan,
    run: (node, text) => {
      const env = { PATH: `${binDir}:${process.env['PATH'] ?? ''}`, ASKED: join(binDir, node) };
      const { status, stdout, stderr } = spawnSync('sh', ['-c', text], { env, encoding: 'utf8' });
      return Promise.resolve({ code: status ?? -1, stdout, stderr });
    },
  });
}

it('rejects a connection reset if the kernel cannot close connections', async () => {
  const links = createLinksWithFakeSs('0 0 10.0.0.1:2380 10.0.0.2:4000');

  await expect(links.reset({ from: 'n1', to: 'n2' })).rejects.toMatchObject({
    code: 'E_FAULT_UNAVAILABLE',
    message: expect.stringContaining('reset is not available here') as unknown,
  });
});

it('treats a connection reset as successful if only new connections remain', async () => {
  const links = createLinksWithFakeSs('0 0 10.0.0.1:2380 10.0.0.2:4001');

  await expect(links.reset({ from: 'n1', to: 'n2' })).resolves.toBeUndefined();
});

/** Fakes a kernel that cannot match MAC addresses. `routes` are the node's routes on eth0. */
function kernelWithoutMacMatch(routes: string): { readonly run: DockerLinksOptions['run'] } {
  const binDir = createTempDir();
  const programs = {
    'iptables-restore': 'cat >"$0.in"; ! grep -q mac-source "$0.in" && cp "$0.in" "${0%/*}/kernel"',
    iptables: '[ "$2" != -S ] || cat "${0%/*}/kernel"',
    ip: `echo 'default via 10.0.0.9'; echo '${routes}'`,
    tc: '',
  };
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(binDir, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const env = { PATH: `${binDir}:${process.env['PATH'] ?? ''}` };
  return {
    run: (_node, text) => {
      const { status, stdout, stderr } = spawnSync('sh', ['-c', text], { env, encoding: 'utf8' });
      return Promise.resolve({ code: status ?? -1, stdout, stderr });
    },
  };
}

it('cuts a link on a kernel without MAC matching, unless the nodes route container traffic', async () => {
  const cutRule = { ...healthyLinkRule, cut: true };
  const link = { from: 'n1', to: 'n2' };
  const linksWithoutRoutes = new DockerLinks({ plan, ...kernelWithoutMacMatch('') });
  const routes = '10.1.2.0/24 via 10.0.0.2';
  const linksWithRoutes = new DockerLinks({ plan, ...kernelWithoutMacMatch(routes) });

  await expect(linksWithoutRoutes.setRule(link, cutRule)).resolves.toBeUndefined();
  await expect(linksWithRoutes.setRule(link, cutRule)).rejects.toThrow(
    'cannot apply the link rules of n2',
  );
});

it.each([
  ['runs in a virtual machine', { isEngineInVm: true }],
  ['is rootless', { isEngineRootless: true }],
])("drops a client's packets from any outside address if Docker %s", async (_, engineFields) => {
  const scripts: string[] = [];
  const links = new DockerLinks({
    plan: { ...plan, ...engineFields },
    run: (_node, script) => {
      scripts.push(script);
      return Promise.resolve({ code: 0, stdout: '', stderr: '' });
    },
  });

  await links.setClientLoss({ from: 'client', to: 'n1' }, 0.25);
  await links.setClientLoss({ from: 'n1', to: 'client' }, 0.5);

  expect(scripts.at(-1)).toMatch(/! -s 10.212.14.0\/23 -p tcp --dport 2379 .* 0.250* -j DROP/);
  expect(scripts.at(-1)).toMatch(/! -d 10.212.14.0\/23 -p tcp --sport 2379 .* 0.50* -j DROP/);
});
