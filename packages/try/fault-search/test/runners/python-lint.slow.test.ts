import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { python, hasModules } from './python.js';

const pluginDirectory = fileURLToPath(new URL('../../plugins/python', import.meta.url));

it.runIf(hasModules(['pyflakes'], 'The code of the Python plug-ins'))(
  'pyflakes finds no problem in the Python plug-ins',
  () => {
    const args = ['-m', 'pyflakes', pluginDirectory];
    const { status, stdout, stderr } = spawnSync(python, args, { encoding: 'utf8' });
    expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: '' });
  },
);
