// The `downgrade` commands, which validate, enable or cancel a downgrade to an older version.
import { rpcs } from '@corral/v3-protocol';
import type { CommandContext } from '../cli/context.js';
import { messageRenderers } from '../cli/printer.js';
import { badArguments } from '../cli/exit-error.js';

const actions = { validate: 0, enable: 1, cancel: 2 };

export function createDowngradeHandler(
  action: keyof typeof actions,
): (context: CommandContext) => Promise<void> {
  return async ({ args, caller, callOptions, show }) => {
    const [version = ''] = args;
    if (action !== 'cancel') {
      if (args.length === 0) throw badArguments('TARGET_VERSION not provided');
      if (args.length > 1) throw badArguments('too many arguments');
      if (version === '') throw badArguments('target version not provided');
    }
    const request = { action: actions[action], version: action === 'cancel' ? '' : version };
    const response = await caller.call('downgrade', request, callOptions);
    show({
      simple: () => `Downgrade ${action} success, cluster version ${response.version}\n`,
      ...messageRenderers(rpcs.downgrade.response, response),
    });
  };
}
