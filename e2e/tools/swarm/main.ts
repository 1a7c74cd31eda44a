// The `npx nx trial-swarm` command. It deploys an exported stack to a Docker Swarm and checks it
// under faults, using only commands that a user could type.
import { chmodSync, cpSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { removeTempDir } from '@corral/cluster';
import { errorMessage, poll, systemClock } from '@corral/kit';
import { ShellSession } from './shell-session.js';

/** The exit code of `corral check` when it finds a lost write or an incorrect response. */
const violationExitCode = 9;
const machines = ['w1', 'w2', 'w3'] as const;

/**
 * Without DOCKER_SERVICE_PREFER_OFFLINE_IMAGE, Docker would contact a registry every time it starts
 * a service container.
 */
const dockerUnit = `  units:
    - name: docker.service
      command: start
      drop-ins:
        - name: 50-images.conf
          content: |
            [Service]
            Environment=DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
`;
/** The swarm manager runs its own etcd, which is not part of the stack under test. */
const managerConfig = `#cloud-config
coreos:
  etcd2:
    advertise-client-urls: http://$private_ipv4:2379
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
${dockerUnit}`;

async function exportStack(shell: ShellSession, dir: string): Promise<string> {
  await shell.run('corral up default --runtime process --central 3 --workers 0 --enable-v3');
  await shell.run('corral export swarm default --out .');
  await shell.run('corral down default');
  return readFileSync(join(dir, 'stack.yaml'), 'utf8');
}

/** Returns the etcd endpoint that each worker will serve once the stack is deployed. */
async function createSwarm(shell: ShellSession, dir: string): Promise<ReadonlyMap<string, string>> {
  writeFileSync(join(dir, 'manager.yaml'), managerConfig);
  writeFileSync(join(dir, 'machine.yaml'), `#cloud-config\ncoreos:\n${dockerUnit}`);
  await shell.run(
    'corral up machines --runtime docker --central 1 --workers 3 --cloud-config central=manager.yaml --cloud-config worker=machine.yaml',
  );
  const printNodeAddress = "docker info -f '{{.Swarm.NodeAddr}}'";
  await shell.run('corral exec n1 -- docker swarm init --advertise-addr eth0');
  const token = await shell.run('corral exec n1 -- docker swarm join-token -q worker');
  const managerAddress = await shell.run(`corral exec n1 -- ${printNodeAddress}`);
  const endpoints = new Map<string, string>();
  for (const machine of machines) {
    await shell.run(
      `corral exec ${machine} -- docker swarm join --token ${token} ${managerAddress}:2377`,
    );
    endpoints.set(
      machine,
      `http://${await shell.run(`corral exec ${machine} -- ${printNodeAddress}`)}:2379`,
    );
  }
  return endpoints;
}

/** Follows the instructions in the comments of stack.yaml. */
async function deploy(shell: ShellSession, stack: string): Promise<void> {
  const [, image = ''] = /^ {2}image: (\S+)$/m.exec(stack) ?? [];
  for (const machine of machines) {
    await shell.run(`docker save ${image} | corral exec ${machine} -- docker load`);
  }
  for (const [labelCommand] of stack.matchAll(/docker node update --label-add \S+ MACHINE-\d/g)) {
    await shell.run(`corral exec n1 -- ${labelCommand.replace('MACHINE-', 'w')}`);
  }
  await shell.run('corral cp stack.yaml n1:/root/stack.yaml');
  // Do not resolve the image, because it is not in any registry.
  await shell.run(
    'corral exec n1 -- docker stack deploy --resolve-image never -c /root/stack.yaml default',
  );
}

async function waitUntilHealthy(endpoints: Iterable<string>): Promise<void> {
  for (const endpoint of endpoints) {
    const check = async (): Promise<true | undefined> => {
      const response = await fetch(`${endpoint}/health`, { signal: AbortSignal.timeout(2000) });
      return response.ok ? true : undefined;
    };
    await poll(() => check().catch(() => undefined), {
      clock: systemClock,
      what: `${endpoint} to be healthy`,
      timeoutMs: 120_000,
    });
  }
}

/** Writes the script for `corral check --nemesis`. It kills or restarts the machine that hosts a given endpoint. */
function writeNemesis(path: string, endpoints: ReadonlyMap<string, string>): void {
  const cases = [...endpoints].map(([machine, endpoint]) => `${endpoint}) node=${machine} ;;\n`);
  writeFileSync(
    path,
    `#!/bin/sh
case $NEMESIS_TARGET in
${cases.join('')}esac
case $1 in
start) corral node kill -q $node ;;
stop) corral node start -q $node ;;
esac
`,
  );
  chmodSync(path, 0o755);
}

async function runTrial(shell: ShellSession, dir: string): Promise<void> {
  await shell.run('corral image build node etcd2');
  const stack = await exportStack(shell, dir);
  const endpoints = await createSwarm(shell, dir);
  await deploy(shell, stack);
  await waitUntilHealthy(endpoints.values());
  writeNemesis(join(dir, 'break'), endpoints);
  const endpointList = [...endpoints.values()].join(',');
  await shell.run(`corral check run --endpoints ${endpointList} --time 60s --nemesis ./break`);
  await shell.run('corral exec n1 -- docker stack ps default');
}

/** Copies the report of a failed check to the current directory, so that it survives the cleanup. */
function saveReport(dir: string): void {
  const name = readdirSync(dir).find((entry) => entry.startsWith('corral-check-'));
  if (name === undefined) return;
  cpSync(join(dir, name), name, { recursive: true });
  process.stderr.write(`the report of the check is in ${name}\n`);
}

if (process.argv.length > 2) {
  process.stdout.write(
    'npx nx trial-swarm\n\nDeploys an exported stack to a Swarm of container nodes, and kills machines under it. Takes no arguments.\n',
  );
  process.exit(['--help', '-h'].includes(process.argv[2] ?? '') ? 0 : 2);
}

// Use the e2e tests' directory name pattern, so that they clean up after this process if it is killed.
const dir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
const binDir = join(import.meta.dirname, '../../../../packages/cli/bin');
const shell = new ShellSession(dir, {
  ...process.env,
  PATH: `${binDir}${delimiter}${process.env['PATH'] ?? ''}`,
  CORRAL_HOME: join(dir, 'home'),
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  // Handle only the first signal. A second one of the same kind kills the process without cleanup.
  process.once(signal, () => {
    shell.interrupt();
  });
}
try {
  await runTrial(shell, dir);
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n`);
  if (shell.exitCode === violationExitCode) saveReport(dir);
  // A timeout fails the trial although no command has failed.
  shell.exitCode ||= 1;
} finally {
  await shell.runCleanup('corral down --all');
  await removeTempDir(dir);
  process.exitCode = shell.exitCode;
}
