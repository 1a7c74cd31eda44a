// Tests that a nemesis command that cannot be run is rejected, with the reason, before any fault is
// injected.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { afterAll, expect, it } from 'vitest';
import { checkCommand } from '../../src/guest/check-command.js';

const folder = mkdtempSync(join(tmpdir(), 'corral-command-'));
afterAll(() => rmSync(folder, { recursive: true }));
const script = '#!/bin/sh\necho "$1"\n';
writeFileSync(join(folder, 'break.sh'), script, { mode: 0o755 });
writeFileSync(join(folder, 'my break.sh'), script, { mode: 0o755 });
writeFileSync(join(folder, 'plain.sh'), script, { mode: 0o644 });
writeFileSync(join(folder, 'windows.sh'), script.replaceAll('\n', '\r\n'), { mode: 0o755 });

function refusalOf(command: string): string | undefined {
  try {
    checkCommand({ command, folder, environment: { PATH: process.env['PATH'] } });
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
])('accepts %s', (command) => {
  expect(refusalOf(command)).toBeUndefined();
});

it.each([
  ['', 'no such command or file'],
  ['./none.sh', 'no such command or file'],
  ['no-such-program', 'no such command or file'],
  ['./', 'no such command or file'],
  ['./my break.sh', `needs quotes inside the value | --nemesis "'./my break.sh'"`],
  ['my break.sh hard', `needs quotes inside the value | --nemesis "'./my break.sh' hard"`],
  ['./plain.sh', './plain.sh is not executable | chmod +x ./plain.sh'],
  ['./windows.sh', "so its interpreter cannot be found | sed -i 's/\\r$//'"],
])('rejects %j', (command, reason) => {
  expect(refusalOf(command)).toContain(reason);
});
