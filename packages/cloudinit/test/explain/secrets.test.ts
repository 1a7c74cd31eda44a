import { expect, it } from 'vitest';
import { redactSecrets } from '../../src/explain/secrets.js';

it.each([
  ['ExecStart=/bin/db --password hunter7 --port 80', 'hunter7', '--port 80'],
  ['ExecStart=/bin/db --db-password=hunter7 -v', 'hunter7', '-v'],
  ['Environment=DB_PASSWORD=hunter7 A=b', 'hunter7', 'A=b'],
  ['curl http://me:hunter7@db/x', 'hunter7', '@db/x'],
])('hides only the secret in %s', (line, secret, preserved) => {
  const redacted = redactSecrets(line);

  expect(redacted).not.toContain(secret);
  expect(redacted).toContain(preserved);
});

it.each(['--token-file /etc/a --password --port 80', 'the password is wrong'])(
  'leaves %s unchanged',
  (line) => {
    expect(redactSecrets(line)).toBe(line);
  },
);
