// Tests how a Docker daemon is located, and the errors when it cannot be used.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issueCertificates } from '@corral/kit';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';
import { candidateEndpoints } from '../../src/engine/endpoints.js';

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-engine-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Serves `responses` by URL suffix, such as "/version", and records the requested URLs. */
function createHandler(
  responses: Record<string, unknown>,
  requests: string[] = [],
): RequestListener {
  return (request, response) => {
    requests.push(request.url ?? '');
    const match = Object.entries(responses).find(([route]) => request.url?.endsWith(route));
    response.writeHead(match === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(match?.[1] ?? { message: 'no such page' }));
  };
}

async function startFakeEngine(
  responses: Record<string, unknown>,
  requests?: string[],
): Promise<string> {
  const path = join(createTempDir(), 'docker.sock');
  const server = createServer(createHandler(responses, requests));
  await new Promise<void>((resolve) => void server.listen(path, resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return `unix://${path}`;
}

/**
 * The daemon requires a client certificate. Returns the environment variables with its address and
 * certificates.
 */
async function startTlsEngine(responses: Record<string, unknown>): Promise<Record<string, string>> {
  const certDir = createTempDir();
  const hosts = ['127.0.0.1'];
  const { authority, server: serverKeys } = issueCertificates({
    authorityName: 'an engine',
    hosts,
    now: Date.now(),
  });
  const files = { 'ca.pem': authority, 'cert.pem': serverKeys.cert, 'key.pem': serverKeys.key };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(certDir, name), text);
  const authenticatedSockets = new Set<Socket>();
  const mutualTlsOptions = { ca: authority, requestCert: true, rejectUnauthorized: false };
  const server = createTlsServer({ ...serverKeys, ...mutualTlsOptions }, (request, response) => {
    createHandler(authenticatedSockets.has(request.socket) ? responses : {})(request, response);
  });
  server.on('secureConnection', (socket) => {
    // The peer certificate is an empty object if the client sent none.
    if (Object.keys(socket.getPeerCertificate()).length > 0) authenticatedSockets.add(socket);
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return { DOCKER_HOST: `tcp://127.0.0.1:${port}`, DOCKER_CERT_PATH: certDir };
}

/** The context is named `far`. */
function createHomeWithContext(host = 'unix:///far.sock'): string {
  const home = createTempDir();
  const id = createHash('sha256').update('far').digest('hex');
  const metaDir = join(home, '.docker/contexts/meta', id);
  mkdirSync(metaDir, { recursive: true });
  writeFileSync(join(metaDir, 'meta.json'), `{"Endpoints":{"docker":{"Host":"${host}"}}}`);
  return home;
}

describe('choosing Docker endpoints', () => {
  it('uses only DOCKER_HOST if it is set', () => {
    expect(candidateEndpoints({ DOCKER_HOST: 'tcp://h:2375' }, '/none')).toEqual([
      { source: 'DOCKER_HOST', address: 'tcp://h:2375' },
    ]);
  });

  it('uses the default and rootless sockets if no host or context is selected', () => {
    const home = createHomeWithContext();
    const environment = { XDG_RUNTIME_DIR: '/run/me', DOCKER_CONTEXT: '' };

    const addresses = candidateEndpoints(environment, home).map((endpoint) => endpoint.address);

    expect(addresses).toEqual(['unix:///var/run/docker.sock', 'unix:///run/me/docker.sock']);
  });

  it('uses only the context selected in config.json', () => {
    const home = createHomeWithContext();
    writeFileSync(join(home, '.docker/config.json'), '{"currentContext":"far"}');

    const endpoints = candidateEndpoints({ XDG_RUNTIME_DIR: '/run/me' }, home);

    expect(endpoints).toEqual([{ source: 'context "far"', address: 'unix:///far.sock' }]);
  });

  it('uses the certificates of a context', () => {
    const home = createHomeWithContext('tcp://127.0.0.1:2376');
    const id = createHash('sha256').update('far').digest('hex');
    const certDir = join(home, '.docker/contexts/tls', id, 'docker');
    mkdirSync(certDir, { recursive: true });

    const [endpoint] = candidateEndpoints({ DOCKER_CONTEXT: 'far' }, home);

    const settings = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certDir };
    expect(endpoint).toMatchObject({ address: 'tcp://127.0.0.1:2376', settings });
  });

  it.each([
    ['gone', undefined, 'the Docker context "gone" (DOCKER_CONTEXT) does not exist'],
    [
      'far',
      'ssh://h',
      'the Docker context "far" (DOCKER_CONTEXT) points to ssh://h: only unix:// and tcp:// are supported',
    ],
  ])('rejects the unusable context `%s` with host %s', (name, host, message) => {
    expect(() => candidateEndpoints({ DOCKER_CONTEXT: name }, createHomeWithContext(host))).toThrow(
      expect.objectContaining({ code: 'E_NO_DOCKER', message }),
    );
  });

  it('uses the context in DOCKER_CONTEXT without a config.json', () => {
    const endpoints = candidateEndpoints({ DOCKER_CONTEXT: 'far' }, createHomeWithContext());

    expect(endpoints).toEqual([{ source: 'context "far"', address: 'unix:///far.sock' }]);
  });

  it('ignores DOCKER_HOST if `corral env` has pointed it at a daemon inside a node', () => {
    const nodeEngine = 'tcp://127.0.0.1:23308';

    const withoutOuter = candidateEndpoints(
      { DOCKER_HOST: nodeEngine, CORRAL_NODE_ENGINE: nodeEngine },
      '/none',
    );
    const overridden = candidateEndpoints(
      { DOCKER_HOST: 'tcp://h:1', CORRAL_NODE_ENGINE: nodeEngine },
      '/none',
    );
    const withOuter = candidateEndpoints(
      { DOCKER_HOST: nodeEngine, CORRAL_NODE_ENGINE: nodeEngine, CORRAL_OUTER_ENGINE: 'tcp://h:2' },
      '/none',
    );

    expect(withoutOuter.map(({ source }) => source)).not.toContain('DOCKER_HOST');
    expect(withOuter).toEqual([{ source: 'DOCKER_HOST', address: 'tcp://h:2' }]);
    expect(overridden).toEqual([{ source: 'DOCKER_HOST', address: 'tcp://h:1' }]);
  });

  it('rejects an unsupported scheme and names the supported ones', () => {
    expect(() => candidateEndpoints({ DOCKER_HOST: 'ssh://h' }, '/none')).toThrow(
      /DOCKER_HOST=ssh:\/\/h: only unix:\/\/ and tcp:\/\/ are supported/,
    );
  });
});

describe('connecting to a Docker daemon', () => {
  const version = { Version: '20.10.24', ApiVersion: '1.41' };

  it('reports the address and version of the daemon', async () => {
    const address = await startFakeEngine({ '/version': version, '/info': { CgroupVersion: '2' } });

    const engine = await connectEngine({ DOCKER_HOST: address });

    expect(engine).toMatchObject({ address, version: '20.10.24', isPodman: false });
    expect(engine.isLocal).toBe(true);
  });

  it('uses the API version of the daemon unless DOCKER_API_VERSION is set', async () => {
    const requests: string[] = [];
    const newerVersion = { Version: '28.2.2', ApiVersion: '1.50' };
    const address = await startFakeEngine({ '/version': newerVersion, '/info': {} }, requests);

    for (const environment of [{}, { DOCKER_API_VERSION: '1.44' }]) {
      const { docker } = await connectEngine({ DOCKER_HOST: address, ...environment });
      await docker.info();
    }
    const oldApiAttempt = connectEngine({ DOCKER_HOST: address, DOCKER_API_VERSION: '1.24' });

    expect(requests.filter((path) => path.endsWith('/info'))).toEqual([
      '/v1.50/info',
      '/v1.44/info',
    ]);
    await expect(oldApiAttempt).rejects.toMatchObject({
      code: 'E_DOCKER_OLD',
      message: 'DOCKER_API_VERSION=1.24: Corral needs 1.41 or later',
    });
  });

  it('connects over TLS and can reconnect with the returned settings', async () => {
    const environment = {
      ...(await startTlsEngine({ '/version': version })),
      DOCKER_TLS_VERIFY: '1',
    };

    const { address, settings } = await connectEngine(environment);
    const reconnected = await connectEngine({ ...settings, DOCKER_HOST: address });

    expect((await reconnected.docker.version()).Version).toBe('20.10.24');
  });

  it('explains missing TLS settings and an untrusted certificate', async () => {
    const environment = await startTlsEngine({ '/version': version });
    const otherEnvironment = await startTlsEngine({ '/version': version });
    const { DOCKER_CERT_PATH } = otherEnvironment;

    await expect(connectEngine(environment)).rejects.toMatchObject({
      message: expect.stringContaining(
        'if the daemon requires TLS, set DOCKER_TLS_VERIFY=1',
      ) as string,
    });
    await expect(
      connectEngine({ ...environment, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH }),
    ).rejects.toMatchObject({
      message: expect.stringContaining('(SELF_SIGNED_CERT_IN_CHAIN)') as string,
    });
  });

  it('detects Podman', async () => {
    const components = [{ Name: 'Podman Engine', Version: '4.3.1' }];
    const podman = { Version: '4.3.1', ApiVersion: '1.41', Components: components };
    const address = await startFakeEngine({ '/version': podman });

    expect(await connectEngine({ DOCKER_HOST: address })).toMatchObject({ isPodman: true });
  });

  it('ignores DOCKER_HOST in process.env in favor of the given environment', async () => {
    const address = await startFakeEngine({ '/version': version });
    vi.stubEnv('DOCKER_HOST', await connectionRefusedUrl());
    onTestFinished(() => void vi.unstubAllEnvs());

    const engine = await connectEngine({ DOCKER_HOST: address });
    const response = await engine.docker.version();

    expect(response.Version).toBe('20.10.24');
  });

  it('reports E_DOCKER_OLD with the required version for an old daemon', async () => {
    const oldVersion = { Version: '19.03.1', ApiVersion: '1.40' };
    const address = await startFakeEngine({ '/version': oldVersion, '/info': {} });

    await expect(connectEngine({ DOCKER_HOST: address })).rejects.toMatchObject({
      code: 'E_DOCKER_OLD',
      message: expect.stringMatching(
        /is version 19\.03\.1 \(API 1\.40\), but Corral needs 20\.10 \(API 1\.41\) or later/,
      ) as unknown,
    });
  });

  it('reports E_NO_DOCKER with the address and cause for a missing socket', async () => {
    const path = join(createTempDir(), 'none.sock');

    await expect(connectEngine({ DOCKER_HOST: `unix://${path}` })).rejects.toMatchObject({
      code: 'E_NO_DOCKER',
      message: `cannot connect to a Docker daemon. Tried: DOCKER_HOST unix://${path} (ENOENT)`,
    });
  });

  it('reports ECONNREFUSED when nothing listens on the port', async () => {
    await expect(
      connectEngine({ DOCKER_HOST: await connectionRefusedUrl() }),
    ).rejects.toMatchObject({
      code: 'E_NO_DOCKER',
      message: expect.stringContaining('ECONNREFUSED') as unknown,
    });
  });
});

/**
 * If the tests run as root, runs `script` as the user `nobody`, so that file permissions apply.
 * Returns its output.
 */
function runAsNobody(script: string): string {
  const args = ['--input-type=module', '-e', script];
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
  return execFileSync(process.execPath, args, { ...user, env: {}, cwd: '/' }).toString();
}

it('reports E_DOCKER_PERMISSION with the owner of an inaccessible socket', () => {
  const dir = createTempDir();
  const path = join(dir, 'docker.sock');
  writeFileSync(path, '');
  chmodSync(path, 0o000);
  chmodSync(dir, 0o755);
  const modulePath = join(import.meta.dirname, '../../dist/engine/engine.js');

  const output = runAsNobody(
    `import { connectEngine } from ${JSON.stringify(modulePath)};
     const error = await connectEngine({ DOCKER_HOST: 'unix://${path}', USER: 'ada' }).catch((e) => e);
     console.log(JSON.stringify([error.code, error.message, error.remedies[0]]));`,
  );

  const [code, message, remedy] = JSON.parse(output) as string[];
  expect(code).toBe('E_DOCKER_PERMISSION');
  expect(message).toMatch(
    /docker\.sock exists \(owner \d+:\d+, mode 00\), but ada has no permission to use it/,
  );
  expect(remedy).toBe('sudo usermod -aG docker ada  # then log in again');
});
