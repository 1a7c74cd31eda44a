// Tests the image that runs a whole cluster in one container. Runs the Go, Python and Node examples
// that start it and kill its leader, and inspects it with `docker`.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildImages, connectEngine } from '@corral/images';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { temporaryFolder } from './support/shipped.js';

const run = promisify(execFile);
const clone = join(import.meta.dirname, '../../..');
const examples = join(import.meta.dirname, '../../../examples/container');
/** The GOPATH of Debian's etcd source, which has the Go client under its older import path. */
const goSources = '/usr/share/gocode';

type Language = {
  readonly command: readonly [string, ...string[]];
  /** A path that must exist for the example to run, and the command that installs it. */
  readonly needs: { readonly path: string; readonly by: string };
  readonly environment?: Readonly<Record<string, string>>;
  readonly prepare?: (folder: string) => void;
};

const languages: Readonly<Record<string, Language>> = {
  go: {
    command: ['go', 'test', '.'],
    needs: {
      path: `${goSources}/src/go.etcd.io/etcd/clientv3`,
      by: 'apt-get install golang-go golang-etcd-server-dev',
    },
    environment: {
      GO111MODULE: 'off',
      GOPATH: goSources,
      // Share the build cache with findings.test.ts, which compiles the same client.
      GOCACHE: join(clone, '.cache/go'),
    },
    prepare(folder) {
      const file = join(folder, 'failover_test.go');
      const text = readFileSync(file, 'utf8');
      writeFileSync(file, text.replace('etcd/client/v3', 'etcd/clientv3'));
    },
  },
  python: {
    command: ['/usr/bin/python3', '-m', 'unittest', 'test_failover'],
    needs: {
      path: '/usr/lib/python3/dist-packages/etcd3',
      by: 'apt-get install python3-etcd3',
    },
  },
  node: {
    command: [process.execPath, '--test', 'failover.test.js'],
    needs: { path: join(clone, 'node_modules/testcontainers'), by: 'npm ci' },
    // Disable Ryuk, the testcontainers helper that cleans up after a killed test, because its image
    // must be pulled from a registry.
    environment: { TESTCONTAINERS_RYUK_DISABLED: 'true' },
    prepare(folder) {
      writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
      symlinkSync(join(clone, 'node_modules'), join(folder, 'node_modules'));
    },
  },
};

const ports = [2379, 22379, 32379, 8080];

/** Returns the reason why the container cannot run on this host, or undefined if it can. */
async function obstacle(): Promise<string | undefined> {
  const engine = await run('docker', ['version']).catch(() => undefined);
  if (engine === undefined) return 'no Docker daemon responds';
  for (const port of ports) {
    const server = createServer().listen(port, '127.0.0.1');
    const listening = await once(server, 'listening').catch(() => undefined);
    server.close();
    // An etcd that is installed on the host often occupies port 2379.
    if (listening === undefined) return `port ${port} of 127.0.0.1 is taken`;
  }
  return undefined;
}

const why = await obstacle();
if (why !== undefined) reportNotTested(`a cluster in one container is not tested here: ${why}`);

// These tests run sequentially, because they use the same ports.
describe.runIf(why === undefined)(
  'the single-container cluster image',
  { timeout: 300_000 },
  () => {
    beforeAll(async () => {
      await buildImages(await connectEngine(process.env), { targets: ['cluster'], pull: false });
    }, 300_000);

    it.each(Object.keys(languages))('passes the %s failover example', async (language) => {
      const { command, needs, environment, prepare } = languages[language]!;
      if (!existsSync(needs.path)) {
        reportNotTested(`the cluster in one container is not tested with ${language}: ${needs.by}`);
        return;
      }
      await using folder = await temporaryFolder();
      cpSync(join(examples, language), folder.path, { recursive: true });
      prepare?.(folder.path);
      const env = { ...process.env, ...environment };
      const [program, ...words] = command;

      await run(program, words, { cwd: folder.path, env });
    });

    it('advertises client URLs that work from the host, and exits cleanly on docker stop', async () => {
      const docker = async (...words: string[]): Promise<string> =>
        (await run('docker', words)).stdout.trim();
      const published = ports.map((port) => `-p=127.0.0.1:${port}:${port}`);
      const words = ['--detach', '--env=CORRAL_TOKEN=a', ...published];
      const id = await docker('run', ...words, 'corral/cluster');
      try {
        const health = ['inspect', '--format={{.State.Health.Status}}', id];
        await poll(async () => (await docker(...health)) === 'healthy' || undefined, {
          clock: systemClock,
          what: 'the container to be healthy',
          timeoutMs: 240_000,
          intervalMs: 200,
        });
        const members = await fetch('http://localhost:22379/v3/cluster/member/list', {
          method: 'POST',
          body: '{}',
        });
        const told = (await members.json()) as {
          readonly members: readonly { readonly clientURLs: readonly string[] }[];
        };
        const stranger = await fetch('http://localhost:8080/b/api/v1/status');
        await docker('stop', id);

        expect(told.members.flatMap(({ clientURLs }) => clientURLs).sort()).toEqual([
          'http://localhost:22379',
          'http://localhost:2379',
          'http://localhost:32379',
        ]);
        expect(stranger.status).toBe(404);
        // The exit code would be 137 if Docker had to kill the container.
        expect(await docker('inspect', '--format={{.State.ExitCode}}', id)).toBe('0');
      } finally {
        await docker('rm', '--force', id);
      }
    });
  },
);
