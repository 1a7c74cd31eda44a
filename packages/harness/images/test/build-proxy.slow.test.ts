// Runs the package step of a build on a real Docker daemon, with a script in place of apt-get.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findBuildProxy } from '../src/build-proxy.js';
import { findEngine } from '../src/engine/engine.js';
import { followProgress } from '../src/progress-stream.js';
import { installPackagesOnBase } from '../src/root-image.js';
import type { Environment } from '../src/tool.js';

const { engine, error } = await findEngine(process.env);
if (engine === undefined) reportNotTested(`proxies are not tested in a build: ${error.message}`);

/** Builds on an image that has only bash, and returns the output and the saved result. */
async function build(
  aptScript: string,
  config: object,
  environment: Environment,
): Promise<{ readonly lines: readonly string[]; readonly savedImage: Buffer }> {
  const { docker } = engine!;
  const dir = mkdtempSync(join(tmpdir(), 'corral-proxy-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(join(dir, 'config.json'), JSON.stringify(config));
  mkdirSync(join(dir, 'root/bin'), { recursive: true });
  for (const [name, script] of Object.entries({ 'apt-get': aptScript, rm: '' }))
    writeFileSync(join(dir, 'root/bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const createRoot = `cp -L --parents $(ldd /bin/bash | grep -o '/[^ ]*') root && cp /bin/bash root/bin/sh &&
    tar -cf root.tar -C root .`;
  execFileSync('sh', ['-c', createRoot], { cwd: dir });
  const [repo, tag] = ['corral-test/proxy', randomUUID()];
  const [name, reference] = [`${repo}:${tag}`, `${repo}:${tag}-packages`];
  await followProgress(await docker.importImage(join(dir, 'root.tar'), { repo, tag }), () => {});
  onTestFinished(() => docker.getImage(name).remove());
  const lines: string[] = [];
  const proxy = await findBuildProxy(engine!, { ...environment, DOCKER_CONFIG: dir });

  await installPackagesOnBase(
    engine!,
    { packages: ['curl'], base: { name, id: name, nodePath: '' }, reference },
    { environment, proxy, onLine: (line) => lines.push(line) },
  );

  onTestFinished(() => docker.getImage(reference).remove());
  return { lines, savedImage: await buffer(await docker.getImage(reference).get()) };
}

describe.runIf(engine !== undefined)('a build on a base image', () => {
  it('gives its RUN step the proxies, and keeps their credentials out of the output and the image', async () => {
    const url = 'http://ann:open-sesame@one.invalid:3128';

    const { lines, savedImage } = await build(
      'echo "got $http_proxy (${#http_proxy}) $HTTPS_PROXY $no_proxy $FTP_PROXY"',
      { proxies: { default: { httpProxy: url, httpsProxy: 'unused', ftpProxy: 'ftp.invalid' } } },
      { HTTPS_PROXY: 'http://two.invalid', NO_PROXY: 'lan' },
    );

    expect(lines).toContain(
      `got http://***@one.invalid:3128 (${url.length}) http://two.invalid lan ftp.invalid`,
    );
    expect(lines.join('\n')).not.toContain('open-sesame');
    expect(savedImage.includes('apt-get update')).toBe(true);
    expect(savedImage.includes('open-sesame')).toBe(false);
  });

  it('reaches a proxy on localhost', async ({ skip }) => {
    const server = createServer((socket) => socket.on('error', () => {}).end('from the proxy\n'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const environment = { http_proxy: `http://127.0.0.1:${port}` };
    const { notes } = await findBuildProxy(engine!, environment);
    skip(notes.length > 0, notes.join());

    const { lines } = await build(
      'read -r line </dev/tcp/127.0.0.1/${http_proxy##*:} && echo "$line"',
      {},
      environment,
    );

    expect(lines).toContain('from the proxy');
  });
});
