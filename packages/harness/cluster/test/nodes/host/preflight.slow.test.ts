import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterError } from '../../../src/model/errors.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { findListenerOwner } from '../../../src/nodes/host/socket-owner.js';
import { preflight, currentSystem } from '../../../src/nodes/host/preflight.js';
import { testPlan } from '../../support/plan.js';

function planWithNumber(number: number): ClusterPlan {
  return testPlan({ name: 'pre', workers: 1 }, { number, discoveryPort: 0 });
}

const captureError = (promise: Promise<unknown>): Promise<ClusterError> =>
  promise.then(
    () => {
      throw new Error('expected the preflight to fail');
    },
    (error: unknown) => error as ClusterError,
  );

describe('preflight', () => {
  it('summarizes the Node.js version, free space and free ports', async () => {
    expect(await preflight(planWithNumber(249), tmpdir())).toMatch(
      /^node .* GiB free · 4 ports free$/,
    );
  });

  it('names the process that is using a required port', async () => {
    const server = createServer();
    server.listen({ host: '127.248.0.1', port: 2380 });
    await once(server, 'listening');
    onTestFinished(() => void server.close());

    const error = await captureError(preflight(planWithNumber(248), tmpdir()));

    expect(error.code).toBe('E_PORT_TAKEN');
    expect(error.exitCode).toBe(5);
    expect(error.message).toMatch(
      new RegExp(
        `^Port 2380 is in use by ".+", pid ${process.pid}: cannot listen on 127.248.0.1:2380`,
      ),
    );
    expect(error.message).toContain('Nothing was created');
    expect(error.remedies[0]).toBe(`stop pid ${process.pid}`);
  });

  it('does not report a conflict between concurrent preflights of the same ports', async () => {
    const preflights = Array.from({ length: 3 }, () => preflight(planWithNumber(247), tmpdir()));

    expect(await Promise.all(preflights)).toHaveLength(3);
  });

  it('finds the owner of a port by its exact address', async () => {
    const child = spawn(process.execPath, [
      '-e',
      "require('net').createServer().listen(2380, '127.248.0.9', () => console.log('up'))",
    ]);
    onTestFinished(() => void child.kill('SIGKILL'));
    await once(child.stdout, 'data');
    const server = createServer();
    server.listen({ host: '127.248.0.2', port: 2380 });
    await once(server, 'listening');
    onTestFinished(() => void server.close());

    expect(findListenerOwner('127.248.0.9', 2380)?.pid).toBe(child.pid);
    expect(findListenerOwner('127.248.0.2', 2380)?.pid).toBe(process.pid);
    expect(findListenerOwner('127.248.0.3', 2380)).toBeUndefined();
  });

  it('rejects a listen address that belongs to another machine', async () => {
    const text = '#cloud-config\ncoreos:\n  etcd2:\n    listen-peer-urls: http://192.0.2.1:2380\n';
    const remotePlan = testPlan(
      { name: 'pre', cloudConfigs: { central: { file: 'x.yaml', text } } },
      { number: 245, discoveryPort: 0 },
    );

    const error = await captureError(preflight(remotePlan, tmpdir()));

    expect(error.code).toBe('E_CONFIG');
    expect(error.message).toContain('192.0.2.1 is not an address of this machine');
  });

  it('rejects a disk that is nearly full', async () => {
    const system = { ...currentSystem, freeBytes: () => 10 * 1024 * 1024 };

    const error = await captureError(preflight(planWithNumber(247), tmpdir(), system));

    expect(error.code).toBe('E_DISK_LOW');
    expect(error.message).toContain('10 MiB free in the directory for clusters');
    expect(error.message).toContain('256 MiB required');
    expect(error.remedies.join()).toContain('corral gc');
  });

  it('rejects macOS, where only one loopback address is usable', async () => {
    const error = await captureError(
      preflight(planWithNumber(246), tmpdir(), { ...currentSystem, platform: 'darwin' }),
    );

    expect(error.code).toBe('E_UNSUPPORTED_SYSTEM');
    expect(error.message).toContain('this is macOS');
    expect(error.remedies[0]).toContain('--runtime docker');
  });
});
