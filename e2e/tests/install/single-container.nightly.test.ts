// Tests the image that runs a whole cluster in one container. The Go, Python and Node examples each
// start the container and kill the leader. A final test inspects the container with `docker`.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildImages, connectEngine, imageReference } from '@corral/images';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { createTempDir } from './support/distributions.js';

const run = promisify(execFile);
const repoRoot = join(import.meta.dirname, '../../..');
const examplesDir = join(import.meta.dirname, '../../../examples/container');
/** The GOPATH in which Debian installs etcd's source. The Go client there still has its old import path. */
const goPath = '/usr/share/gocode';

type Language = {
  readonly command: readonly [string, ...string[]];
  /** A path that must exist for the example to run, and the command that installs it. */
  readonly prerequisite: { readonly path: string; readonly installCommand: string };
  readonly environment?: Readonly<Record<string, string>>;
  readonly prepare?: (dir: string) => void;
};

const languages: Readonly<Record<string, Language>> = {
  go: {
    command: ['go', 'test', '-vet=off', '.'],
    prerequisite: {
      path: `${goPath}/src/go.etcd.io/etcd/clientv3`,
      installCommand: 'apt-get install golang-go golang-etcd-server-dev',
    },
    environment: {
      GO111MODULE: 'off',
      GOPATH: goPath,
      // Share the build cache with findings.test.ts, which compiles the same client.
      GOCACHE: join(repoRoot, '.cache/go'),
    },
    prepare(dir) {
      const file = join(dir, 'failover_test.go');
      const text = readFileSync(file, 'utf8');
      writeFileSync(file, text.replace('etcd/client/v3', 'etcd/clientv3'));
    },
  },
  python: {
    command: ['/usr/bin/python3', '-m', 'unittest', 'test_failover'],
    prerequisite: {
      path: '/usr/lib/python3/dist-packages/etcd3',
      installCommand: 'apt-get install python3-etcd3',
    },
  },
  node: {
    command: [process.execPath, '--test', 'failover.test.js'],
    prerequisite: { path: join(repoRoot, 'node_modules/testcontainers'), installCommand: 'npm ci' },
    // Disable Ryuk, the testcontainers helper that cleans up after a killed test, because its image
    // must be pulled from a registry.
    environment: { TESTCONTAINERS_RYUK_DISABLED: 'true' },
    prepare(dir) {
      writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
      symlinkSync(join(repoRoot, 'node_modules'), join(dir, 'node_modules'));
    },
  },
};

const ports = [2379, 22379, 32379, 8080];

async function findSkipReason(): Promise<string | undefined> {
  const dockerVersion = await run('docker', ['version']).catch(() => undefined);
  if (dockerVersion === undefined) return 'no Docker daemon responds';
  for (const port of ports) {
    const server = createServer().listen(port, '127.0.0.1');
    const listening = await once(server, 'listening').catch(() => undefined);
    server.close();
    // An etcd that is installed on the host often occupies port 2379.
    if (listening === undefined) return `port ${port} of 127.0.0.1 is taken`;
  }
  return undefined;
}

/** Makes the example in `dir` run the image of this source tree instead of the user's `latest`. */
function pinImage(dir: string): void {
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const file = join(dir, entry.name);
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replaceAll('corral/cluster', imageReference('cluster')));
  }
}

const skipReason = await findSkipReason();
if (skipReason !== undefined)
  reportNotTested(`a cluster in one container is not tested here: ${skipReason}`);

// These tests run sequentially, because they use the same ports.
describe.runIf(skipReason === undefined)(
  'the single-container cluster image',
  { timeout: 300_000 },
  () => {
    beforeAll(async () => {
      const engine = await connectEngine(process.env);
      await buildImages(engine, { targets: ['cluster'], pull: false, setsLatest: false });
    }, 300_000);

    it.each(Object.keys(languages))('passes the %s failover example', async (language) => {
      const { command, prerequisite, environment, prepare } = languages[language]!;
      if (!existsSync(prerequisite.path)) {
        reportNotTested(
          `the cluster in one container is not tested with ${language}: ${prerequisite.installCommand}`,
        );
        return;
      }
      await using tempDir = await createTempDir();
      cpSync(join(examplesDir, language), tempDir.path, { recursive: true });
      pinImage(tempDir.path);
      prepare?.(tempDir.path);
      const env = { ...process.env, ...environment };
      const [program, ...args] = command;

      await run(program, args, { cwd: tempDir.path, env });
    });

    it('advertises client URLs that are reachable from the host, and stops cleanly', async () => {
      const docker = async (...args: string[]): Promise<string> =>
        (await run('docker', args)).stdout.trim();
      const portFlags = ports.map((port) => `-p=127.0.0.1:${port}:${port}`);
      const args = ['--detach', '--env=CORRAL_TOKEN=a', ...portFlags];
      const containerId = await docker('run', ...args, imageReference('cluster'));
      try {
        const healthArgs = ['inspect', '--format={{.State.Health.Status}}', containerId];
        await poll(async () => (await docker(...healthArgs)) === 'healthy' || undefined, {
          clock: systemClock,
          what: 'the container to be healthy',
          timeoutMs: 240_000,
          intervalMs: 200,
        });
        const response = await fetch('http://localhost:22379/v3/cluster/member/list', {
          method: 'POST',
          body: '{}',
        });
        const memberList = (await response.json()) as {
          readonly members: readonly { readonly clientURLs: readonly string[] }[];
        };
        const wrongTokenResponse = await fetch('http://localhost:8080/b/api/v1/status');
        await docker('stop', containerId);

        expect(memberList.members.flatMap(({ clientURLs }) => clientURLs).sort()).toEqual([
          'http://localhost:22379',
          'http://localhost:2379',
          'http://localhost:32379',
        ]);
        expect(wrongTokenResponse.status).toBe(404);
        // The exit code would be 137 if Docker had to kill the container.
        expect(await docker('inspect', '--format={{.State.ExitCode}}', containerId)).toBe('0');
      } finally {
        await docker('rm', '--force', containerId);
      }
    });
  },
);
