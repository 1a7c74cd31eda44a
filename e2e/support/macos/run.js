// Runs a command on an imitation of a Mac: node e2e/support/macos/run.js COMMAND...
// e2e/README.md lists what is imitated. Needs Linux with user namespaces, and a built Corral.
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { findEngine } from '@corral/images/engine';
import { shellQuote, systemBinDirs } from '@corral/kit';
import { forwardPublishedPorts, relay } from './published-ports.js';
import { createTools, findLinuxTools } from './tools.js';

// Not in TMPDIR, because the path of Docker's socket must stay short.
const root = mkdtempSync('/tmp/corral-mac-');
process.on('exit', () => rmSync(root, { recursive: true, force: true }));
const home = join(root, 'Users/dev');
const binDir = join(root, 'bin');
const tempDir = join(root, 'var/folders/zz/zyxvpxvq6csfxvn_n0000000000000/T/');
mkdirSync(home, { recursive: true });
mkdirSync(join(root, 'private/var'), { recursive: true });
symlinkSync('private/var', join(root, 'var'));
createTools(binDir);

const { engine } = await findEngine(process.env);
const dockerSocket = /^unix:\/\/(.*)/.exec(engine?.address ?? '')?.[1];
if (dockerSocket !== undefined) await serveDockerContext(dockerSocket);

// The shell stays as process 1, which reaps orphans. The inner user namespace drops all privileges.
const setup = `set -e
PATH=${systemBinDirs.join(':')}
ip link set lo up
ip address del 127.0.0.1/8 dev lo
ip address add 127.0.0.1/32 dev lo
mount -t tmpfs none /run
mount -t tmpfs none ${root}/private/var
mkdir -p -m 700 ${tempDir}
{ cat /etc/passwd; echo dev:x:501:20::${home}:/bin/bash; } >/run/passwd
mount --bind /run/passwd /etc/passwd
cp "$(command -v unshare)" /run/unshare
for tool in ${findLinuxTools().map(shellQuote).join(' ')}; do mount --bind /dev/null "$tool"; done
PATH=${binDir} /run/unshare --map-user=501 --map-group=20 "$@"
exit`;
const namespaces = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
const command = [
  process.execPath,
  join(import.meta.dirname, 'inside.js'),
  ...process.argv.slice(2),
];
const inherited = Object.entries(process.env).filter(([name]) => !/^(XDG|DOCKER)_/.test(name));
const child = spawn('unshare', [...namespaces, 'sh', '-c', setup, 'launchd', ...command], {
  stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  env: {
    ...Object.fromEntries(inherited),
    HOME: home,
    USER: 'dev',
    TMPDIR: tempDir,
    // npm must install Linux's native packages, and cannot detect the C library without ldd.
    npm_config_libc: 'glibc',
  },
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill('SIGKILL'));

if (engine !== undefined) void forwardPublishedPorts(engine, listenInside);
const [code] = await once(child, 'exit');
if (engine !== undefined) await removeClusters(engine);
process.exit(code ?? 1);

/**
 * Without root, Docker Desktop's socket is in the home directory, and only a context points to it.
 *
 * @param {string} target
 */
async function serveDockerContext(target) {
  const name = 'desktop-linux';
  const path = join(home, '.docker/run/docker.sock');
  const id = createHash('sha256').update(name).digest('hex');
  const metaDir = join(home, '.docker/contexts/meta', id);
  for (const dir of [dirname(path), metaDir]) mkdirSync(dir, { recursive: true });
  const meta = { Name: name, Metadata: {}, Endpoints: { docker: { Host: `unix://${path}` } } };
  writeFileSync(join(metaDir, 'meta.json'), JSON.stringify(meta));
  writeFileSync(join(home, '.docker/config.json'), JSON.stringify({ currentContext: name }));
  const server = createServer((accepted) => relay(accepted, { path: target }));
  await once(server.listen(path), 'listening');
}

/**
 * @param {number} port
 * @returns {Promise<import('node:net').Server | undefined>} undefined if the port is in use
 */
async function listenInside(port) {
  // Sending fails once the command has ended, and then this process is about to exit.
  child.send(port, () => undefined);
  const [, listener] = await once(child, 'message');
  return listener;
}

/**
 * Removes the Docker resources of the clusters whose directories vanish with the Mac.
 *
 * @param {import('@corral/images/engine').Engine} engine
 */
async function removeClusters({ docker }) {
  /** @param {{ Labels?: Record<string, string> | undefined }} resource */
  const isOwn = ({ Labels }) => Labels?.['io.corral.home']?.startsWith(`${root}/`);
  for (const { Id } of (await docker.listContainers({ all: true })).filter(isOwn))
    await docker.getContainer(Id).remove({ force: true, v: true });
  for (const { Id } of (await docker.listNetworks()).filter(isOwn))
    await docker.getNetwork(Id).remove();
  for (const { Name } of ((await docker.listVolumes()).Volumes ?? []).filter(isOwn))
    await docker.getVolume(Name).remove();
}
