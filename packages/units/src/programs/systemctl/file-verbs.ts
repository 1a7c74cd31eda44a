// The verbs of systemctl(1) that show and change unit files.
import { errorMessage } from '@corral/kit';
import type { LinkChange } from '../../files/enable.js';
import { unitNameOf } from '../program.js';
import { runJobs } from './job-verbs.js';
import { requireWords } from './options.js';
import type { Asked, Verb } from './options.js';

const noInstall = `The unit files have no installation config (WantedBy=, RequiredBy=, Also= or Alias= in
the [Install] section), so there is nothing to enable.`;

export const fileVerbs: Readonly<Record<string, Verb>> = {
  enable: (asked) => change('enable', 'start', asked),
  disable: (asked) => change('disable', 'stop', asked),
  mask: (asked) => change('mask', 'stop', asked),
  unmask: (asked) => change('unmask', undefined, asked),
  reenable: async (asked) => {
    const code = await change('disable', undefined, asked);
    return code === 0 ? change('enable', 'start', asked) : code;
  },
  'is-enabled': isEnabled,
  cat,
  'daemon-reload': async ({ control }) => {
    await control.units.daemonReload();
    return 0;
  },
};

async function change(
  verb: 'enable' | 'disable' | 'mask' | 'unmask',
  /** The job to run with --now. */
  command: 'start' | 'stop' | undefined,
  asked: Asked,
): Promise<number> {
  const { control, options, stderr } = asked;
  const say = (text: string): void => {
    if (options.quiet !== true) stderr(text);
  };
  const units = requireWords(asked).map(unitNameOf);
  for (const unit of units) {
    const state = await control.files.stateOf(unit);
    if (verb === 'mask' && state === undefined) {
      say(`Unit ${unit} does not exist, proceeding anyway.\n`);
    }
    try {
      const changes = await control.files[verb](unit, { runtime: options.runtime === true });
      say(changes.map(describe).join(''));
    } catch (error) {
      stderr(`Failed to ${verb} unit: ${errorMessage(error)}\n`);
      return 1;
    }
    if (verb === 'enable' && state === 'static') say(`${noInstall}\n`);
  }
  await control.units.daemonReload();
  return options.now === true && command !== undefined ? runJobs(command, units, asked) : 0;
}

function describe({ link, target }: LinkChange): string {
  return target === undefined ? `Removed "${link}".\n` : `Created symlink ${link} → ${target}.\n`;
}

/** Exits with 0 if any of the units is enabled or needs no enabling. */
async function isEnabled(asked: Asked): Promise<number> {
  const { control, options, stdout, stderr } = asked;
  let isAny = false;
  for (const unit of requireWords(asked).map(unitNameOf)) {
    const state = await control.files.stateOf(unit);
    if (state === undefined) {
      stderr(`Failed to get unit file state for ${unit}: No such file or directory\n`);
      continue;
    }
    isAny ||= ['enabled', 'enabled-runtime', 'static', 'indirect'].includes(state);
    if (options.quiet !== true) stdout(`${state}\n`);
  }
  return isAny ? 0 : 1;
}

async function cat(asked: Asked): Promise<number> {
  const { control, stdout, stderr } = asked;
  const shown: string[] = [];
  for (const unit of requireWords(asked).map(unitNameOf)) {
    const files = await control.files.textsOf(unit);
    if (files.length === 0) {
      stderr(`No files found for ${unit}.\n`);
      return 1;
    }
    for (const { path, text } of files) {
      shown.push(`# ${path}\n${text}${text === '' || text.endsWith('\n') ? '' : '\n'}`);
    }
  }
  stdout(shown.join('\n'));
  return 0;
}
