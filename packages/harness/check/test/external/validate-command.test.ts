// Tests that a nemesis command that cannot be run is rejected, with the reason, before any fault is
// injected.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { afterAll, expect, it } from 'vitest';
import { validateCommand } from '../../src/external/validate-command.js';

const dir = mkdtempSync(join(tmpdir(), 'corral-command-'));
afterAll(() => rmSync(dir, { recursive: true }));
const script = '#!/bin/sh\necho "$1"\n';
writeFileSync(join(dir, 'break.sh'), script, { mode: 0o755 });
writeFileSync(join(dir, 'my break.sh'), script, { mode: 0o755 });
writeFileSync(join(dir, 'plain.sh'), script, { mode: 0o644 });
writeFileSync(join(dir, 'windows.sh'), script.replaceAll('\n', '\r\n'), { mode: 0o755 });

function getRejection(command: string): string | undefined {
  try {
    validateCommand({ command, folder: dir, environment: { PATH: process.env['PATH'] } });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return [
      error.message.replace(/^cannot run the nemesis command ".*": /, ''),
      ...error.remedies,
    ].join(' | ');
  }
}

it.each([
  './break.sh',
  './break.sh hard',
  "'./my break.sh' hard",
  '"./my break.sh"',
  'echo',
  'WHERE=here ./plain.sh',
])('accepts the nemesis command `%s`', (command) => {
  expect(getRejection(command)).toBeUndefined();
});

it.each([
  ['', 'no such command or file'],
  ['./none.sh', 'no such command or file'],
  ['no-such-program', 'no such command or file'],
  ['./', 'no such command or file'],
  ['./my break.sh', `needs quotes inside the value | --nemesis "'./my break.sh'"`],
  ['my break.sh hard', `needs quotes inside the value | --nemesis "'./my break.sh' hard"`],
  ['./plain.sh', './plain.sh is not executable | chmod +x ./plain.sh'],
  ['./windows.sh', "so its interpreter cannot be found | perl -pi -e 's/\\r$//'"],
])('rejects the nemesis command %j', (command, reason) => {
  expect(getRejection(command)).toContain(reason);
});
