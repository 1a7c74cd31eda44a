// Tests which proxy settings a build on a base image gets from the environment and from config.json.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findBuildProxy } from '../src/build-proxy.js';
import type { BuildProxy } from '../src/build-proxy.js';
import { buildImages } from '../src/index.js';
import type { BuildStep } from '../src/index.js';
import type { Environment } from '../src/tool.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const address = 'unix:///var/run/docker.sock';
const configText = JSON.stringify({ proxies: { default: { httpProxy: 'http://c' } } }, null, 2);

const inBothCases = (variables: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(variables).flatMap((entry) => [entry, [entry[0].toUpperCase(), entry[1]]]),
  );

function createHome(config: string | Buffer | undefined): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-proxy-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  mkdirSync(join(home, '.docker'));
  if (config !== undefined) writeFileSync(join(home, '.docker/config.json'), config);
  return home;
}

async function findProxy(
  config: string | Buffer | undefined,
  environment: Environment = {},
  info: object = {},
): Promise<BuildProxy> {
  await using fake = await FakeEngine.start({ 'GET /info': { json: info } });
  const engine = { ...fake.engine, address, isLocal: true };
  return await findBuildProxy(engine, environment, createHome(config));
}

describe('config.json', () => {
  it('provides all five variables in both spellings', async () => {
    const entry = { httpProxy: 'h', HTTPSProxy: 's', ftpProxy: 'f', noProxy: 'n', allProxy: 'a' };

    const { variables } = await findProxy(JSON.stringify({ proxies: { default: entry } }));

    expect(variables).toEqual(
      inBothCases({
        http_proxy: 'h',
        https_proxy: 's',
        ftp_proxy: 'f',
        no_proxy: 'n',
        all_proxy: 'a',
      }),
    );
  });

  it("replaces the whole default entry with the entry for the daemon's address", async () => {
    const proxies = {
      default: { httpProxy: 'default', noProxy: 'default' },
      [address]: { httpProxy: 'own' },
      'tcp://other:2376': { ftpProxy: 'other' },
    };

    const { variables } = await findProxy(JSON.stringify({ proxies }));

    expect(variables).toEqual(inBothCases({ http_proxy: 'own' }));
  });

  it('is read from DOCKER_CONFIG if that is set', async () => {
    const DOCKER_CONFIG = join(createHome(configText), '.docker');

    const { variables } = await findProxy('{}', { DOCKER_CONFIG });

    expect(variables).toEqual(inBothCases({ http_proxy: 'http://c' }));
  });

  it('may have a byte order mark and CRLF line endings', async () => {
    const { variables } = await findProxy(`\uFEFF${configText.replaceAll('\n', '\r\n')}`);

    expect(variables).toEqual(inBothCases({ http_proxy: 'http://c' }));
  });

  it.each([undefined, '', '{}', '{"proxies":null}'])('may be %j', async (config) => {
    expect(await findProxy(config)).toEqual({ variables: {}, usesHostNetwork: false, notes: [] });
  });

  it.each([
    ['the file is not valid JSON in UTF-8', '{"proxies": secret}'],
    ['the file is not valid JSON in UTF-8', Buffer.from(`\uFEFF${configText}`, 'utf16le')],
    ['"proxies"."default" is not an object', '{"proxies":{"default":"secret"}}'],
    ['"noProxy" is not a string', '{"proxies":{"default":{"httpProxy":"h","noProxy":["a"]}}}'],
  ])('is ignored with a note if %s', async (reason, config) => {
    const { variables, notes } = await findProxy(config, { ftp_proxy: 'f' });

    expect(variables).toEqual(inBothCases({ ftp_proxy: 'f' }));
    expect(notes.map((note) => note.replace(/\/.*\//, 'DIR/'))).toEqual([
      `ignored the proxies in DIR/config.json: ${reason}`,
    ]);
  });
});

describe('the environment', () => {
  it.each([
    [{ HTTP_PROXY: 'e' }, { HTTP_PROXY: 'e', http_proxy: 'http://c' }],
    [{ http_proxy: '' }, { HTTP_PROXY: 'http://c' }],
    [{ http_proxy: '', HTTP_PROXY: '', Ftp_Proxy: 'f', OTHER: 'o' }, {}],
  ])('overrides config.json for each exact name in %j', async (environment, expected) => {
    expect((await findProxy(configText, environment)).variables).toEqual(expected);
  });

  it('provides a spelling that nothing else sets', async () => {
    const { variables } = await findProxy(undefined, { HTTP_PROXY: 'e', no_proxy: 'localhost' });

    expect(variables).toEqual(inBothCases({ http_proxy: 'e', no_proxy: 'localhost' }));
  });
});

describe('a proxy on localhost', () => {
  it.for(['http://127.0.0.1:3128', 'http://u:p@localhost:1/', 'socks5h://[::1]:1', 'localhost:1'])(
    "is reached through the host's network at %s",
    async (url, { skip }) => {
      skip(process.platform !== 'linux', "only on Linux can a container use the host's network");

      expect(await findProxy(undefined, { all_proxy: url })).toEqual({
        variables: inBothCases({ all_proxy: url }),
        usesHostNetwork: true,
        notes: [],
      });
    },
  );

  it.each([{ OperatingSystem: 'Docker Desktop' }, { SecurityOptions: ['name=rootless'] }])(
    'gives way to config.json for a daemon with %j',
    async (info) => {
      expect(await findProxy(configText, { http_proxy: 'http://127.0.0.1:1' }, info)).toEqual({
        variables: inBothCases({ http_proxy: 'http://c' }),
        usesHostNetwork: false,
        notes: ['ignored http_proxy: this Docker daemon cannot reach your localhost'],
      });
    },
  );
});

it('passes the variables to a build on a base image, and reports only their names', async () => {
  await using fake = await FakeEngine.start({
    'GET /images/mine:1/json': { json: { Id: 'sha256:b', Size: 1, Config: { Labels: null } } },
    'POST /containers/create': { status: 201, json: { Id: 'c1' } },
    'HEAD /containers/c1/archive': { json: undefined },
    'DELETE /containers/c1': { status: 204, json: undefined },
    'POST /build': { lines: [{ error: 'enough' }] },
  });
  const environment = { DOCKER_CONFIG: join(createHome(configText), '.docker'), no_proxy: 'n' };
  const steps: BuildStep[] = [];

  await catchClusterError(() =>
    buildImages(fake.engine, {
      targets: ['cluster'],
      base: 'mine:1',
      environment,
      onStep: (step) => steps.push(step),
    }),
  );

  const { query } = fake.requests.find(({ route }) => route === 'POST /build')!;
  expect(JSON.parse(query['buildargs']!)).toEqual({
    BASE: 'mine:1',
    ...inBothCases({ http_proxy: 'http://c', no_proxy: 'n' }),
  });
  expect(steps[1]).toMatchObject({ name: 'proxy', text: 'http_proxy, no_proxy' });
});
