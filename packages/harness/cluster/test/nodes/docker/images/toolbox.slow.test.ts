// Tests the node image's `toolbox` script, using a fake docker that runs the container's command on
// the host.
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';
import { createTempDir } from '../../../support/temp-dir.js';

const toolbox = join(import.meta.dirname, '../../../../../../../docker/node/usr/bin/toolbox');
const fakeDocker = `#!/bin/sh
[ "$1" = exec ] || exit 0
until [ "\${1#toolbox-}" != "$1" ]; do shift; done
shift
PATH=$INSIDE exec "$@"
`;

it.each(['bash', 'sh'])(
  'opens %s in the toolbox and passes its stderr and exit code through',
  (shell) => {
    const dir = createTempDir();
    const containerBinDir = join(dir, 'inside');
    mkdirSync(containerBinDir);
    for (const name of new Set(['sh', shell]))
      symlinkSync(`/bin/${name}`, join(containerBinDir, name));
    writeFileSync(join(dir, 'docker'), fakeDocker, { mode: 0o755 });

    const { status, stderr } = spawnSync(toolbox, {
      encoding: 'utf8',
      input: 'echo "error from $0" >&2; exit 3\n',
      env: { HOME: dir, INSIDE: containerBinDir, PATH: `${dir}${delimiter}${process.env['PATH']}` },
    });

    expect([status, stderr]).toEqual([3, expect.stringMatching(`error from -?${shell}\n$`)]);
  },
);
