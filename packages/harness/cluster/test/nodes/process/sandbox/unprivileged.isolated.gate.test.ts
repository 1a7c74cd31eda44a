// Runs the sandbox contract tests as an ordinary user when the test suite runs as root. This file's
// process drops its privileges permanently.
import { spawn } from 'node:child_process';
import { accessSync, chownSync, constants, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { allowsUserNamespaces, reportNotTested } from '@corral/kit/testing';
import { describe } from 'vitest';
import { describeUnitLifecycle } from './unit-lifecycle.contract.js';
import { describeServiceTypes } from './service-types.contract.js';
import { describeIsolation } from './isolation.contract.js';
import { startNode } from '../../../support/process-node.js';

const unprivilegedId = 54_321;
const isRoot = process.getuid?.() === 0;

function dropPrivileges(): string | undefined {
  const tempDir = mkdtempSync(join(tmpdir(), 'corral-ordinary-'));
  chownSync(tempDir, unprivilegedId, unprivilegedId);
  // Start a root process that removes the directory when this process exits. The unprivileged user
  // could not, because the parent directory belongs to root.
  const cleaner = spawn('sh', ['-c', 'cat; rm -rf "$0"', tempDir], {
    stdio: ['pipe', 'ignore', 'inherit'],
    detached: true,
  });
  cleaner.unref();
  process.setgroups?.([unprivilegedId]);
  process.setgid?.(unprivilegedId);
  process.setuid?.(unprivilegedId);
  try {
    for (const path of [import.meta.filename, process.execPath]) accessSync(path, constants.R_OK);
    accessSync(tempDir, constants.W_OK);
  } catch (error) {
    return String(error);
  }
  process.env['TMPDIR'] = tempDir;
  return undefined;
}

const skipReason = isRoot ? dropPrivileges() : 'the tests already run as an ordinary user';
if (skipReason !== undefined && isRoot) {
  reportNotTested(`units of an ordinary user's nodes, while root runs the tests: ${skipReason}`);
}
// Root may create namespaces where an ordinary user may not, for example under Ubuntu's AppArmor.
const canRun =
  skipReason === undefined && allowsUserNamespaces("the sandbox of an ordinary user's nodes");

describe.runIf(canRun)('after dropping root privileges', () => {
  describeIsolation('an ordinary user', startNode);
  describeUnitLifecycle('an ordinary user', startNode);
  describeServiceTypes('an ordinary user', startNode);
});
