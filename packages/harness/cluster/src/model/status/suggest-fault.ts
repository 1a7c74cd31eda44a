// Suggests another fault in place of one that cannot be injected.
import { advise, shellQuote, uncheckedRemedy } from '@corral/kit';
import type { Suggestion } from '@corral/kit';
import { nameFlag } from './missing-nodes.js';

export function suggestFault(cluster: string, fault: string, comment: string): Suggestion {
  const command = uncheckedRemedy(`corral fault ${fault}${nameFlag(cluster)}  # ${comment}`);
  return advise(command, `--fault ${shellQuote(fault)}  # ${comment}`);
}
