// The verbs of systemctl(1) that show and change unit files.
import { errorMessage } from '@corral/kit';
import type { LinkChange } from '../../files/enable.js';
import { toUnitName } from '../program.js';
import { runJobs } from './job-verbs.js';
import { requireArgs } from './options.js';
import type { VerbContext, Verb } from './options.js';

const noInstallMessage = `The unit files have no installation config (WantedBy=, RequiredBy=, Also= or Alias= in
the [Install] section), so there is nothing to enable.`;

export const fileVerbs: Readonly<Record<string, Verb>> = {
  enable: (context) => changeUnitFiles('enable', 'start', context),
  disable: (context) => changeUnitFiles('disable', 'stop', context),
  mask: (context) => changeUnitFiles('mask', 'stop', context),
  unmask: (context) => changeUnitFiles('unmask', undefined, context),
  reenable: async (context) => {
    const code = await changeUnitFiles('disable', undefined, context);
    return code === 0 ? changeUnitFiles('enable', 'start', context) : code;
  },
  'is-enabled': isEnabled,
  cat,
  'daemon-reload': async ({ control }) => {
    await control.units.daemonReload();
    return 0;
  },
};

async function changeUnitFiles(
  verb: 'enable' | 'disable' | 'mask' | 'unmask',
  /** The job to run afterward if --now is given. */
  command: 'start' | 'stop' | undefined,
  context: VerbContext,
): Promise<number> {
  const { control, options, stderr } = context;
  const printInfo = (text: string): void => {
    if (options.quiet !== true) stderr(text);
  };
  const units = requireArgs(context).map(toUnitName);
  for (const unit of units) {
    const state = await control.files.stateOf(unit);
    if (verb === 'mask' && state === undefined) {
      printInfo(`Unit ${unit} does not exist, proceeding anyway.\n`);
    }
    try {
      const changes = await control.files[verb](unit, { runtime: options.runtime === true });
      printInfo(changes.map(formatLinkChange).join(''));
    } catch (error) {
      stderr(`Failed to ${verb} unit: ${errorMessage(error)}\n`);
      return 1;
    }
    if (verb === 'enable' && state === 'static') printInfo(`${noInstallMessage}\n`);
  }
  await control.units.daemonReload();
  return options.now === true && command !== undefined ? runJobs(command, units, context) : 0;
}

function formatLinkChange({ link, target }: LinkChange): string {
  return target === undefined ? `Removed "${link}".\n` : `Created symlink ${link} → ${target}.\n`;
}

/** Exits with 0 if at least one unit is enabled, static or indirect. */
async function isEnabled(context: VerbContext): Promise<number> {
  const { control, options, stdout, stderr } = context;
  let isAnyEnabled = false;
  for (const unit of requireArgs(context).map(toUnitName)) {
    const state = await control.files.stateOf(unit);
    if (state === undefined) {
      stderr(`Failed to get unit file state for ${unit}: No such file or directory\n`);
      continue;
    }
    isAnyEnabled ||= ['enabled', 'enabled-runtime', 'static', 'indirect'].includes(state);
    if (options.quiet !== true) stdout(`${state}\n`);
  }
  return isAnyEnabled ? 0 : 1;
}

async function cat(context: VerbContext): Promise<number> {
  const { control, stdout, stderr } = context;
  const blocks: string[] = [];
  for (const unit of requireArgs(context).map(toUnitName)) {
    const files = await control.files.textsOf(unit);
    if (files.length === 0) {
      stderr(`No files found for ${unit}.\n`);
      return 1;
    }
    for (const { path, text } of files) {
      blocks.push(`# ${path}\n${text}${text === '' || text.endsWith('\n') ? '' : '\n'}`);
    }
  }
  stdout(blocks.join('\n'));
  return 0;
}
