// JSON Web Tokens: every signing method, invalid tokens and options, and interoperability with a
// real etcd.
import { createHmac, generateKeyPairSync, randomBytes } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock } from '@corral/kit/testing';
import { AuthStore } from '@corral/mvcc';
import { afterAll, describe, expect, it } from 'vitest';
import { authCalls } from '../../../../src/api/v3/calls/auth-calls.js';
import { CallerAuthenticator } from '../../../../src/api/v3/calls/callers.js';
import type { Caller } from '../../../../src/api/v3/calls/callers.js';
import { SimpleTokenStore } from '../../../../src/api/v3/machine/tokens.js';
import { JwtProvider } from '../../../../src/api/v3/calls/jwt.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import type { V3Member } from '../../../../src/api/v3/calls/v3-member.js';
import { PasswordVerifier } from '../../../../src/auth/passwords.js';
import { parseAuthTokenFlag, signMethods } from '../../../../src/config/auth-token.js';
import { etcd } from '../../../../src/config/flags.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';
import { FakeHasher, fakeHash } from '../../../support/api/fake-hasher.js';
import { startSingleMember } from '../../../support/member.js';
import { hasEtcd, startEtcd } from '../../../support/programs.js';
import { V3Client } from '../../../support/api/v3-client.js';

const dir = mkdtempSync(join(tmpdir(), 'corral-jwt-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

function writeFixture(name: string, content: string | Buffer): string {
  const path = join(dir, name);
  writeFileSync(path, content);
  return path;
}

/** Writes a key pair to files. Returns the --auth-token options for both keys, and for the public key only. */
function writeKeyPair(
  name: string,
  { publicKey, privateKey }: Record<'publicKey' | 'privateKey', KeyObject>,
) {
  const publicOnly = `pub-key=${writeFixture(`${name}.pub`, publicKey.export({ type: 'spki', format: 'pem' }))}`;
  const privatePem = privateKey.export({ type: 'pkcs8', format: 'pem' });
  return {
    keyPair: `${publicOnly},priv-key=${writeFixture(`${name}.key`, privatePem)}`,
    publicOnly,
  };
}

const rsa = writeKeyPair('rsa', generateKeyPairSync('rsa', { modulusLength: 2048 }));
const otherRsa = writeKeyPair('other', generateKeyPairSync('rsa', { modulusLength: 2048 }));
const writeEcKeyPair = (namedCurve: string) =>
  writeKeyPair(namedCurve, generateKeyPairSync('ec', { namedCurve }));
const curves = {
  ES256: writeEcKeyPair('P-256'),
  ES384: writeEcKeyPair('P-384'),
  ES512: writeEcKeyPair('P-521'),
};
const ed25519Keys = writeKeyPair('ed', generateKeyPairSync('ed25519'));
const secret = randomBytes(32);
const hmacKeyOption = `priv-key=${writeFixture('secret', secret)}`;

function keyOptions(method: string): string {
  if (method.startsWith('HS')) return hmacKeyOption;
  if (method === 'EdDSA') return ed25519Keys.keyPair;
  return method.startsWith('ES') ? curves[method as keyof typeof curves].keyPair : rsa.keyPair;
}

function createTokens(options: string, clock = new ManualClock()): JwtProvider {
  return new JwtProvider(parseAuthTokenFlag(`jwt,${options}`)!, clock);
}

const ann = { name: 'ann', revision: 7 };

describe.each(signMethods)('a token signed with %s', (method) => {
  const options = `sign-method=${method},${keyOptions(method)},ttl=10m`;

  it('is accepted only with the right key, and only until it expires', async () => {
    const clock = new ManualClock();
    const [issuer, verifier] = [createTokens(options, clock), createTokens(options, clock)];
    const foreignKeys = method.startsWith('HS')
      ? `priv-key=${writeFixture('s2', 'x')}`
      : otherRsa.keyPair;
    const foreignMethod = method.startsWith('E') ? 'RS256' : method;
    const foreignVerifier = createTokens(`sign-method=${foreignMethod},${foreignKeys}`, clock);

    const token = issuer.issue(ann);

    expect(verifier.verify(token)).toEqual(ann);
    expect(foreignVerifier.verify(token)).toBeUndefined();
    const [header, claims, signature] = token.split('.');
    const [, forgedClaims] = issuer.issue({ name: 'root', revision: 7 }).split('.');
    expect(verifier.verify(`${header}.${forgedClaims}.${signature}`)).toBeUndefined();
    expect(verifier.verify(`${header}.${claims}.`)).toBeUndefined();
    await clock.advance(600_000);
    expect(verifier.verify(token)).toBeUndefined();
  });
});

it('rejects unsigned, malformed and algorithm-confusion tokens', () => {
  const tokens = createTokens(`sign-method=RS256,${rsa.keyPair}`);
  const encode = (value: object): string =>
    Buffer.from(JSON.stringify(value)).toString('base64url');
  const claims = encode({ username: 'root', revision: 7 });
  const unsignedToken = `${encode({ alg: 'none', typ: 'JWT' })}.${claims}.`;
  const text = `${encode({ alg: 'HS256', typ: 'JWT' })}.${claims}`;
  const algorithmConfusionToken = `${text}.${createHmac('sha256', rsa.publicOnly).update(text).digest('base64url')}`;

  for (const token of [unsignedToken, algorithmConfusionToken, '', 'a.b', 'a.b.c', 'letters.12']) {
    expect(tokens.verify(token)).toBeUndefined();
  }
});

it("waits for the member to catch up if a token's auth revision is newer than its own", async () => {
  const webTokens = createTokens(`sign-method=HS256,${hmacKeyOption}`);
  const auth = new AuthStore();
  auth.addUser({ name: 'root', password: '', noPassword: true });
  auth.grantRole('root', 'root');
  auth.enable();
  const { revision } = auth;
  const catchUp = (): Promise<void> => {
    auth.addUser({ name: 'ann', password: '', noPassword: true });
    return Promise.resolve();
  };
  const log = { appliedIndex: () => 0, readBarrier: catchUp };
  const callers = new CallerAuthenticator(
    auth,
    new SimpleTokenStore(new ManualClock()),
    log,
    webTokens,
  );
  const callerWithRevision = (tokenRevision: number): Caller => {
    const token = webTokens.issue({ name: 'ann', revision: tokenRevision });
    return { ...anonymousCaller, metadata: { get: () => token } };
  };

  expect(callers.waitForToken(callerWithRevision(revision))).toBeUndefined();
  const newerCaller = callerWithRevision(revision + 1);
  await callers.waitForToken(newerCaller);
  expect([callers.authenticate(newerCaller), auth.revision]).toEqual([
    { name: 'ann', revision: revision + 1 },
    revision + 1,
  ]);
});

it('issues no token if the password changes during verification', async () => {
  const clock = new ManualClock();
  const machine = new V3Machine({ clock, defer: (run) => run() });
  const { auth } = machine;
  auth.addUser({ name: 'root', password: fakeHash('old'), noPassword: false });
  auth.grantRole('root', 'root');
  auth.enable();
  const hasher = new FakeHasher();
  hasher.hold();
  const member = { machine, header: () => ({}), readBarrier: () => Promise.resolve() };
  const passwords = new PasswordVerifier(hasher, () => auth.revision);
  const webTokens = createTokens(`sign-method=HS256,${hmacKeyOption}`, clock);
  const calls = authCalls(member as unknown as V3Member, passwords, webTokens);

  const login = calls.authenticate(
    { name: 'root', password: 'old' },
    new Uint8Array(0),
    anonymousCaller,
  );
  await expect.poll(() => hasher.passwords.length).toBeGreaterThan(0);
  auth.changePassword('root', fakeHash('new'));
  hasher.release();

  await expect(login).rejects.toThrow('authentication failed');
});

it("checks each renewal on a keep-alive stream against the user's current permissions", async () => {
  const jwt = `--auth-token=jwt,sign-method=HS256,${hmacKeyOption}`;
  await using member = await startSingleMember(['--enable-v2', '--bcrypt-cost=4', jwt], etcd);
  using client = new V3Client(member.url);
  for (const name of ['root', 'ann']) await client.call('userAdd', { name, password: 'pw' });
  await client.call('roleAdd', { name: 'a' });
  await client.call('roleGrantPermission', { name: 'a', perm: { permType: 2, key: 'a' } });
  await client.call('userGrantRole', { user: 'ann', role: 'a' });
  await client.call('userGrantRole', { user: 'root', role: 'root' });
  await client.call('leaseGrant', { id: 7n, ttl: 60 });
  await client.call('put', { key: 'a', lease: 7n });
  await client.call('authEnable', {});
  const logIn = async (name: string) => {
    const { token } = await client.call('authenticate', { name, password: 'pw' });
    return { token };
  };
  const root = await logIn('root');
  const renewals = client.open('leaseKeepAlive', await logIn('ann'));
  const renew = (): Promise<unknown> => {
    renewals.send({ id: 7n });
    return renewals.next();
  };

  expect(await renew()).toMatchObject({ ttl: 60 });
  await client.call('userAdd', { name: 'bob', password: 'pw' }, root);
  expect(await renew()).toMatchObject({ ttl: 60 });
  await client.call('userRevokeRole', { name: 'ann', role: 'a' }, root);
  await expect(renew()).rejects.toThrow('permission denied');
});

it('keeps a stream authenticated after its token expires', async () => {
  const clock = new ManualClock();
  const auth = new AuthStore();
  auth.addUser({ name: 'root', password: '', noPassword: true });
  auth.grantRole('root', 'root');
  auth.enable();
  const { revision } = auth;
  const webTokens = createTokens(`sign-method=HS256,${hmacKeyOption}`, clock);
  const log = { appliedIndex: () => 0, readBarrier: () => Promise.resolve() };
  const callers = new CallerAuthenticator(auth, new SimpleTokenStore(clock), log, webTokens);
  const token = webTokens.issue({ name: 'root', revision });
  const caller = { ...anonymousCaller, metadata: { get: () => token } };
  const authenticate = callers.streamAuthenticator(caller);

  const first = authenticate();
  await clock.advance(600_000);

  expect([first, authenticate()]).toEqual([
    { name: 'root', revision },
    { name: 'root', revision },
  ]);
  expect(callers.streamAuthenticator(caller)).toThrow('invalid auth token');
});

it('verifies tokens but cannot issue them with only a public key', () => {
  const token = createTokens(`sign-method=RS256,${rsa.keyPair}`).issue(ann);
  const verifyOnly = createTokens(`sign-method=RS256,${rsa.publicOnly}`);

  expect(verifyOnly.verify(token)).toEqual(ann);
  expect(() => verifyOnly.issue(ann)).toThrow('token signing attempted with verify-only key');
});

it.each([
  ['nonsense', 'unknown token type "nonsense"'],
  ['jwt', 'unknown sign-method ""'],
  [`jwt,${hmacKeyOption},sign-method=HS265`, 'unknown sign-method "HS265". Use HS256'],
  ['jwt,sign-method=RS256', 'the key is missing. Specify it with priv-key=FILE'],
  [`jwt,sign-method=HS256,${rsa.publicOnly}`, 'the key is missing'],
  ['jwt,sign-method=RS256,priv-key=,pub-key=', 'the key is missing'],
  [`jwt,sign-method=HS256,priv-key=${writeFixture('empty', '')}`, 'is empty, so anyone could sign'],
  [`jwt,sign-method=RS256,${rsa.keyPair},ttl=x`, 'ttl "x" is not a duration'],
  [`jwt,sign-method=RS256,${rsa.keyPair},bad`, '"bad" is not NAME=VALUE'],
  ['jwt,sign-method=RS256,priv-key=/none', 'cannot read a key from priv-key=/none: ENOENT'],
  [`jwt,sign-method=RS256,${hmacKeyOption}`, 'cannot read a key from priv-key='],
  [
    `jwt,sign-method=HS256,priv-key=${writeFixture('large', Buffer.alloc(2 ** 20 + 1))}`,
    'large: larger than the limit of 1 MiB',
  ],
  [`jwt,sign-method=EdDSA,${rsa.keyPair}`, 'sign-method=EdDSA needs an Ed25519 key'],
  [`jwt,sign-method=ES384,${curves.ES256.keyPair}`, 'sign-method=ES384 needs a key on the curve'],
  [
    `jwt,sign-method=RS256,${rsa.keyPair.replace(/,.*/, '')},${otherRsa.keyPair.replace(/.*,/, '')}`,
    'match',
  ],
])('fails to start with --auth-token=%s', (text, message) => {
  const start = (): unknown => new JwtProvider(parseAuthTokenFlag(text)!, new ManualClock());

  expect(start).toThrow(message);
});

it('reports unusable keys with the code E_AUTH_TOKEN_KEY', () => {
  const start = (): unknown => createTokens('sign-method=RS256,priv-key=/none');

  expect(start).toThrow(expect.objectContaining({ code: 'E_AUTH_TOKEN_KEY' }));
});

describe.runIf(hasEtcd)('a real etcd with the same keys', () => {
  it.each(['RS256', 'PS512', 'ES256', 'ES512', 'HS384'])(
    "accepts Corral's %s tokens, and issues tokens that Corral accepts",
    async (method) => {
      const args = ['--auth-token', `jwt,sign-method=${method},${keyOptions(method)}`];
      await using realEtcd = await startEtcd(args);
      await using member = await startSingleMember(
        ['--enable-v2', '--bcrypt-cost=4', ...args],
        etcd,
      );
      using etcdClient = new V3Client(realEtcd.url);
      using corralClient = new V3Client(member.url);
      const issuedTokens: string[] = [];
      for (const client of [etcdClient, corralClient]) {
        await client.call('userAdd', { name: 'root', password: 'pw' });
        await client.call('userGrantRole', { user: 'root', role: 'root' });
        await client.call('authEnable', {});
        issuedTokens.push(
          (await client.call('authenticate', { name: 'root', password: 'pw' })).token,
        );
      }

      for (const client of [etcdClient, corralClient]) {
        for (const token of issuedTokens) {
          const { header } = await client.call('put', { key: 'a' }, { token });
          expect(header?.revision).toBeGreaterThan(1);
        }
        await client.call('userAdd', { name: 'ann', password: 'x' }, { token: issuedTokens[0]! });
        const stalePut = client.call('put', { key: 'a' }, { token: issuedTokens[0]! });
        await expect(stalePut).rejects.toThrow('etcdserver: revision of auth store is old');
      }
    },
  );
});
