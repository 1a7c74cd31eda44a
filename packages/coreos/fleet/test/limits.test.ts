// Size limits on the input of fleetctl and fleetd. Input within the limits must be parsed in a
// single pass.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readMachineId } from '../src/fleetd/machine.js';
import { readSettings } from '../src/fleetd/settings.js';
import { parseUnitText } from '../src/model/unit-text.js';
import { validateUnit } from '../src/model/validation.js';
import { FleetctlFixture } from './support/fleetctl-fixture.js';
import { createTempDir } from './support/temp-dir.js';
import { useStore } from './support/store.js';

const mebibyte = 1024 * 1024;
const client = useStore();

describe('input limits of fleetctl and the API', () => {
  let fixture: FleetctlFixture;
  beforeEach(async () => {
    fixture = await FleetctlFixture.start(client());
  });
  afterEach(() => fixture.close());

  it('rejects a unit file larger than 1 MiB in fleetctl', async () => {
    fixture.writeUnit('a.service', '/bin/a', '# a comment\n'.repeat(100_000));

    const { code, stderr } = await fixture.run('submit ./a.service');

    expect(stderr).toBe(`${fixture.dir}/a.service: larger than the limit of 1 MiB\n`);
    expect(code).toBe(1);
  });

  it('submits nothing if fleetctl is interrupted while reading a pipe', async () => {
    const path = join(fixture.dir, 'a.service');
    execFileSync('mkfifo', [path]);
    const controller = new AbortController();

    const running = fixture.run('submit ./a.service', { signal: controller.signal });
    // Opening a FIFO for writing blocks until fleetctl opens it for reading.
    const pipe = await open(path, 'w');
    controller.abort();
    const { code } = await running;
    await pipe.close();

    expect([code, await fixture.textOf('a.service')]).toEqual([130, undefined]);
  });

  it('responds with 413 to a request body larger than 1 MiB', async () => {
    const headers = { 'Content-Type': 'application/json', 'Content-Length': String(mebibyte + 1) };

    const { status, body } = await fixture.api.request('PUT', '/fleet/v1/units/a.service', {
      headers,
      body: '{',
    });

    expect(body).toContain('the request body is larger than the limit of 1 MiB');
    expect(status).toBe(413);
  });
});

it('parses a unit with 300,000 options', () => {
  expect(parseUnitText(`[Service]\n${'A=\n'.repeat(300_000)}`)).toHaveLength(300_000);
});

it('allows at most 1,000 unit references in [X-Fleet]', () => {
  const validateConflicts = (count: number): string | undefined =>
    validateUnit('a.service', parseUnitText(`[X-Fleet]\n${'Conflicts=b.service\n'.repeat(count)}`));

  expect(validateConflicts(1_000)).toBeUndefined();
  expect(validateConflicts(1_001)).toContain('have 1001 entries, more than the limit of 1000');
});

it('rejects an oversized fleetd config file or machine ID file', () => {
  const file = join(createTempDir(), 'file');
  writeFileSync(file, 'a'.repeat(mebibyte + 1));

  expect(() => readSettings(file, {})).toThrow(`${file}: larger than the limit of 1 MiB`);
  expect(() => readMachineId(file)).toThrow(`${file}: larger than the limit of 64 KiB`);
});
