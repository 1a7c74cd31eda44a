// Tests how container links handle a kernel that lacks a feature. runtime.contract.ts tests them on
// a real kernel.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DockerLinks } from '../../../../src/nodes/docker/links/links.js';
import type { DockerLinksOptions } from '../../../../src/nodes/docker/links/links.js';
import { delayUnavailableCode } from '../../../../src/nodes/docker/links/packet-delay.js';
import { healthyLinkRule, publishedEndpoint } from '../../../../src/model/runtime/runtime.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { testPlan } from '../../../support/plan.js';

const plan = testPlan({ name: 'plain', central: 2, runtime: 'docker' });
const getDelayProgram = (): string => '// the delay program';
const readMacAddresses: DockerLinksOptions['readMacAddresses'] = () => Promise.resolve(new Map());

/** Returns links whose scripts run on the host, with the given shell scripts as the only programs. */
function createLinksWithPrograms(programs: Readonly<Record<string, string>>): DockerLinks {
  const binDir = createTempDir();
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(binDir, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  return new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
    run: (_node, text) => {
      const options = { env: { PATH: binDir }, encoding: 'utf8' } as const;
      const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', text], options);
      return Promise.resolve({ code: status ?? -1, stdout, stderr });
    },
  });
}

it('rejects a delay if the receiver cannot queue packets, and can still heal it', async () => {
  const links = createLinksWithPrograms({
    'iptables-restore': '',
    iptables: '',
    'iptables-save': '',
    grep: 'echo 0',
    tc: '',
  });
  const link = { from: 'n1', to: 'n2' };

  await expect(links.setRule(link, { ...healthyLinkRule, delayMs: 50 })).rejects.toMatchObject({
    code: 'E_FAULT_UNAVAILABLE',
    message:
      'delay is not available here, because n2 cannot queue packets (perl is not installed); ' +
      "that needs Perl on the node, and NFQUEUE in this machine's kernel",
    remedies: expect.arrayContaining([
      'corral fault slow n1:n2 --rate 64kbit -n plain  # limits the rate instead',
    ]) as unknown,
  });
  await expect(links.setRule(link, healthyLinkRule)).resolves.toBeUndefined();
});

it('gives the delay program only to the receiver of a delayed link, until it is healed', async () => {
  const lastScripts = new Map<string, string>();
  const run: DockerLinksOptions['run'] = (node, script) => {
    lastScripts.set(node, script);
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  };
  const listNodesWithProgram = (): readonly string[] =>
    [...lastScripts].flatMap(([node, script]) =>
      script.includes(getDelayProgram()) ? [node] : [],
    );
  const links = new DockerLinks({ plan, getDelayProgram, readMacAddresses, run });
  const link = { from: 'n1', to: 'n2' };

  await links.setRule(link, { ...healthyLinkRule, jitterMs: 80 });
  expect(listNodesWithProgram()).toEqual(['n2']);

  await Promise.all([
    links.setRule(link, { ...healthyLinkRule, delayMs: 50 }),
    links.setRule(link, healthyLinkRule),
  ]);
  expect(listNodesWithProgram()).toEqual([]);
});

it('applies a rule that changes while an earlier update is running', async () => {
  const link = { from: 'n1', to: 'n2' };
  const isCutByScript: boolean[] = [];
  let healing: Promise<void> | undefined;
  const run: DockerLinksOptions['run'] = (node, script) => {
    if (node === 'n2') {
      isCutByScript.push(script.includes('-j DROP'));
      healing ??= links.setRule(link, healthyLinkRule);
    }
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  };
  const links = new DockerLinks({ plan, getDelayProgram, readMacAddresses, run });

  await links.setRule(link, { ...healthyLinkRule, cut: true });
  await healing;

  expect(isCutByScript).toEqual([true, false]);
});

it("retries the removal of a client's packet loss if it failed", async () => {
  const codes = [0, 1, 0];
  const links = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
    run: () => Promise.resolve({ code: codes.shift() ?? 0, stdout: '', stderr: '' }),
  });
  const link = { from: 'client', to: 'n1' };
  await links.setClientRule(link, { ...healthyLinkRule, lossRatio: 0.5 });

  await expect(links.setClientRule(link, healthyLinkRule)).rejects.toThrow(
    'cannot apply the link rules',
  );
  await links.setClientRule(link, healthyLinkRule);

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
  writeFileSync(join(binDir, 'stat'), '#!/bin/sh\necho 1:/exited 1:/dev/null\n', { mode: 0o755 });
  writeFileSync(join(binDir, 'nsenter'), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 });
  return new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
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

it("resets all of a node's links in one script, and no other link", async () => {
  const star = testPlan({ name: 'star', central: 3, runtime: 'docker' });
  const scripts: string[] = [];
  const run: DockerLinksOptions['run'] = (node, script) => {
    const peers = star.nodes.filter(({ address }) => script.includes(`routed_subnets ${address})`));
    if (peers.length > 0) scripts.push(`${node}: ${peers.map(({ name }) => name).join(' ')}`);
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  };
  const links = new DockerLinks({ plan: star, getDelayProgram, readMacAddresses, run });

  await Promise.all([
    links.reset({ from: 'n1', to: 'n2' }),
    links.reset({ from: 'n2', to: 'n1' }),
    links.reset({ from: 'n3', to: 'n1' }),
  ]);
  await links.reset({ from: 'n2', to: 'n3' });

  expect(scripts).toEqual(['n1: n2 n3', 'n2: n1', 'n3: n1', 'n2: n3', 'n3: n2']);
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
    iptables: '',
    'iptables-save': 'cat "${0%/*}/kernel"',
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
  const linksWithoutRoutes = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
    ...kernelWithoutMacMatch(''),
  });
  const routes = '10.1.2.0/24 via 10.0.0.2';
  const linksWithRoutes = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
    ...kernelWithoutMacMatch(routes),
  });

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
    getDelayProgram,
    readMacAddresses,
    run: (_node, script) => {
      scripts.push(script);
      return Promise.resolve({ code: 0, stdout: '', stderr: '' });
    },
  });

  await links.setClientRule({ from: 'client', to: 'n1' }, { ...healthyLinkRule, lossRatio: 0.25 });
  await links.setClientRule({ from: 'n1', to: 'client' }, { ...healthyLinkRule, lossRatio: 0.5 });

  expect(scripts.at(-1)).toMatch(/! -s 10.212.14.0\/23 -p tcp --dport 2379 .* 0.250* -j DROP/);
  expect(scripts.at(-1)).toMatch(/! -d 10.212.14.0\/23 -p tcp --sport 2379 .* 0.50* -j DROP/);
});

it("gives a port that is published during a fault its own packet loss instead of the host's", async () => {
  let lastScript = '';
  const links = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses,
    run: (_node, script) => {
      lastScript = script;
      return Promise.resolve({ code: 0, stdout: '', stderr: '' });
    },
  });
  await links.setClientRule({ from: 'client', to: 'n1' }, { ...healthyLinkRule, lossRatio: 0.5 });
  await links.setPublishedRule(
    { from: publishedEndpoint, to: 'n1' },
    { ...healthyLinkRule, lossRatio: 0.25 },
  );

  await links.setPlan({ ...plan, publishedPorts: [{ node: 'n1', port: 80, hostPort: 8080 }] });

  expect(lastScript).toMatch(/port 80 .* 0.250* -j DROP\n.*port 80 -j RETURN\n.* 0.50* -j DROP/);
});

it('needs packet queues for a slow client link only if a client container has joined', async () => {
  const slowDown = (hasContainers: boolean): Promise<void> =>
    new DockerLinks({
      plan,
      getDelayProgram,
      readMacAddresses,
      run: () => Promise.resolve({ code: delayUnavailableCode, stdout: '', stderr: '' }),
      hasClientContainers: () => Promise.resolve(hasContainers),
    }).setClientRule({ from: 'client', to: 'n1' }, { ...healthyLinkRule, delayMs: 50 });

  await expect(slowDown(false)).resolves.toBeUndefined();
  await expect(slowDown(true)).rejects.toMatchObject({ code: 'E_FAULT_UNAVAILABLE' });
});

it.each([
  ['a cut', { cut: true }],
  ['refused connections', { refuse: true }],
  ['packet loss', { lossRatio: 0.5 }],
  ['a delay', { delayMs: 50 }],
  ['a rate limit', { bytesPerSecond: 1_000 }],
])('matches the MAC address that a peer has for %s, also after its restart', async (_, fields) => {
  const addresses = new Map([[plan.nodes[1]!.address, '6e:00:00:00:00:01']]);
  const scripts = new Map<string, string>();
  const links = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses: () => Promise.resolve(addresses),
    run: (node, script) => {
      scripts.set(node, script);
      return Promise.resolve({ code: 0, stdout: '', stderr: '' });
    },
  });
  const listMatches = () => [...new Set(scripts.get('n1')?.match(/(\w\w:){5}\w\w/g))];

  await links.setRule({ from: 'n1', to: 'n2' }, { ...healthyLinkRule, ...fields });
  await links.setRule({ from: 'n2', to: 'n1' }, { ...healthyLinkRule, ...fields });
  expect(listMatches()).toEqual(['6e:00:00:00:00:01']);

  addresses.set(plan.nodes[1]!.address, '6e:00:00:00:00:02');
  await links.reapply('n2');
  expect(listMatches()).toEqual(['6e:00:00:00:00:02']);
});

it("updates the receiver of a one-way cut, even if the restarted sender's own rules fail", async () => {
  const addresses = new Map<string, string>();
  const scripts = new Map<string, string>();
  const links = new DockerLinks({
    plan,
    getDelayProgram,
    readMacAddresses: () => Promise.resolve(addresses),
    run: (node, script) => {
      scripts.set(node, script);
      const code = node === 'n2' && addresses.size > 0 ? 1 : 0;
      return Promise.resolve({ code, stdout: '', stderr: '' });
    },
  });
  await links.setRule({ from: 'n2', to: 'n1' }, { ...healthyLinkRule, cut: true });

  addresses.set(plan.nodes[1]!.address, '6e:00:00:00:00:02');
  await expect(links.reapply('n2')).rejects.toThrow('n2');

  expect(scripts.get('n1')).toContain('6e:00:00:00:00:02');
});

it("updates the rules of a node's peers when its address changes", async () => {
  const scripts = new Map<string, string>();
  const run: DockerLinksOptions['run'] = (node, script) => {
    scripts.set(node, script);
    return Promise.resolve(undefined);
  };
  const links = new DockerLinks({ plan, getDelayProgram, readMacAddresses, run });
  await links.setRule({ from: 'n1', to: 'n2' }, { ...healthyLinkRule, cut: true });

  const moved = { ...plan.nodes[1]!, address: '10.212.14.100' };
  await links.setPlan({ ...plan, nodes: [plan.nodes[0]!, moved] });

  expect(scripts.get('n1')).toContain('-d 10.212.14.100/32 -j DROP');
});
