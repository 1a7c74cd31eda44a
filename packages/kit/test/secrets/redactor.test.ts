import { describe, expect, it } from 'vitest';
import { ClusterError } from '../../src/errors/cluster-error.js';
import { Redactor } from '../../src/secrets/redactor.js';
import { truncateAtWord } from '../../src/text/format.js';

/** In these texts, « and » surround what must be masked. */
const unmark = (text: string): string => text.replaceAll(/[«»]/g, '');
const mask = (text: string): string => text.replaceAll(/«.*?»/g, '(not shown)');

describe('without known values', () => {
  it.each([
    'PGPASSWORD=«a» SECRET_KEY=«b» MYSQL_PWD=«c» APP_KEY=«d» DB_PASS=«1234» psql',
    'Environment=DB_PASSWORD=«a&b;c» A=b',
    'DB_PASSWORD=«{a9Xk2mQ» PGPASSWORD=«[a9Xk2mQ»',
    'DBPASS=«a» ROOTPW=«b» DB_PASS_ADMIN=«c» API_KEY_PROD=«d» STRIPE_TOKEN_LIVE=«e»',
    'password: «hunter2»',
    'NO_REPLY_PASSWORD=«a»',
    'cannot reach postgres://app:«p@ss»@db/app, redis://:«a/b»@cache or app:«x»@tcp(db)/app',
    String.raw`{"url":"amqp:\/\/me:«pw»@mq","password":"«a \"b\"»","apiKey":"«c»","n":1}`,
    String.raw`{"msg":"{\"password\":\"«a»\"}"}`,
    'GET /orders?access_token=«abc»&page=2',
    'Server=db;Password=«abc»;User Id=me',
    "ALTER ROLE app PASSWORD '«abc»';",
    'db --password «a» --api-token=«b» --port 80',
    'docker login -u me -p «abc» registry',
    'mysql -u root -p«abc» app; redis-cli -h db -a «abc» ping; curl -u me:«abc» http://db',
    'Authorization: Bearer «abc.def.ghi»',
    'got «ghp_0123456789abcdef0123» and token: «0a1b2c3d4e»',
    '-----BEGIN PRIVATE KEY-----\n«abc»\n  «def»\n-----END PRIVATE KEY-----\nnext',
  ])('masks %s, also twice', (text) => {
    const redactor = new Redactor();

    expect(redactor.redact(unmark(text))).toBe(mask(text));
    expect(redactor.redactConfig(unmark(text))).toBe(mask(text));
    expect(redactor.redact(mask(text))).toBe(mask(text));
  });

  it.each([
    'FATAL: password authentication failed for user "postgres"',
    'Access denied (using password: YES); invalid token: expired; Basic authentication failed',
    'put key=orders/1 value=7 token=42 PARTITION_KEY=customer bypass=1',
    'POSTGRES_PASSWORD_FILE=/run/secrets/db TLS_KEY=/certs/a.pem PWD=/app AUTH_URL=auth',
    'PGPASSWORD=$DB_PASSWORD psql postgres://me:${PW}@db --password "$(cat file)"',
    'GET http://web:8080/users/me@example.com',
    'GET http://web:8080?email=me@example.com',
    '--- PASS: TestLeaderElectionWorks',
    'POST /login failed, run mkdir -p /data',
    'CACHE_BYPASS=always GIT_ASKPASS=echo JWT_TOKEN_ISSUER=accounts',
    'client --auth basic --skip-auth orders --no-password orders',
    'docker run --name login -p 80:80 -u app:app mysql -p 3306',
  ])('leaves the log line %s', (text) => {
    expect(new Redactor().redact(text)).toBe(text);
  });

  it.each([
    'requirepass «abc»',
    "DB_PASSWORD=«ab'cd9»\nEnvironment=PGPASSWORD=«Xk2;ab=9Zq» A=b",
    'machine db login me password «abc»',
    '  password: «two words» # comment',
    'Environment="DB_PASSWORD=«two words»" A=b',
    '# The password authentication is off.',
  ])('masks the setting %s', (text) => {
    expect(new Redactor().redactConfig(unmark(text))).toBe(mask(text));
  });
});

describe('with known values', () => {
  const secret = 'p@ss "w/ö&rd\\1';

  it.each([
    secret,
    encodeURIComponent(secret),
    new URLSearchParams({ a: secret }).toString().slice(2),
    JSON.stringify(secret).slice(1, -1),
    String.raw`p@ss \"w\/\u00f6\u0026rd\\1`,
  ])('masks the form %s', (form) => {
    const redactor = new Redactor().addVariables({ DB_PASSWORD: secret });

    expect(redactor.redact(`got ${form}!`)).toBe('got (not shown)!');
    expect(redactor.redactBytes(Buffer.from(`é ${form}`)).toString()).toBe('é (not shown)');
  });

  it('finds the secrets in variables, command lines and files, and nothing else', () => {
    const long = Array.from({ length: 8_000 }, (_, i) => i).join('-');
    const redactor = new Redactor()
      .addVariables({ URL: 'postgres://app:made%2Dup-1@db/orders-1', MODE: 'release-1' })
      .addVariables({ ETCDCTL_USER: 'root:made-up-2', TOKEN: 'swordfish' })
      .addConfig('./client --password made-up-3 --table orders-2')
      .addFile('/run/secrets/db', 'made up 4\nmade up 5\n')
      .addFile('/app/token', `${long}\n`)
      .addFile('/app/version', 'release-2\n');
    const text = `«made-up-1» «made-up-2» «made-up-3» «made up 4» «made up 5» «${long}» «swordfish» swordfishes orders-1 orders-2 release-1 release-2`;

    expect(redactor.redact(unmark(text))).toBe(mask(text));
  });

  it('learns a value that ends at the next command of a script', () => {
    const redactor = new Redactor().addConfig('TOKEN=made-up-1; a\nPGPASSWORD=made-up-2;B=1 b');

    expect(redactor.redact('made-up-1 made-up-2')).toBe('(not shown) (not shown)');
  });

  it.each(['postgres', 'app', '1234', 'shop_dev'])('masks %s only as a password', (word) => {
    const redactor = new Redactor().addVariables({ DB_PASSWORD: word, DB_USER: 'shop_dev' });
    const text = `${word} is ready; x://${word}:«${word}»@${word}; password: «${word}»; the password is «${word}»`;

    expect(redactor.redact(unmark(text))).toBe(mask(text));
  });

  it('masks all parts of an error, and keeps its class', () => {
    const error = new ClusterError('E_FAILED', 'got made-up-1', {
      cause: new Error('made-up-1'),
      details: { log: ['made-up-1'], port: 1 },
      remedies: ['use made-up-1'],
    });

    expect(new Redactor().addSecret('made-up-1').redactError(error)).toBe(error);
    expect(error).toMatchObject({
      message: 'got (not shown)',
      cause: { message: '(not shown)' },
      details: { log: ['(not shown)'], port: 1 },
      remedies: ['use (not shown)'],
    });
    expect(error.stack).not.toContain('made-up-1');
  });
});

it.each([
  ['cannot use made-up-1', 'cannot use'],
  ['cannot use this one', 'cannot use this'],
  ['{"url":"made-up-1"}', '{"url":'],
  ['x'.repeat(20), 'x'.repeat(15)],
  ['short', 'short'],
])('truncates %s without leaving a part of a word', (text, expected) => {
  expect(truncateAtWord(text, 15)).toBe(expected);
});
