// Finds the secrets of a cloud-config, and masks them in what is printed about it.
import { Redactor } from '@corral/kit';
import type { Step } from '../apply/plan.js';

/** Masks whatever has the shape of a secret in a line of a configuration. */
export function redactSecrets(line: string): string {
  return new Redactor().redactConfig(line);
}

/** Adds the secrets that a plan puts on a node. Unlike the cloud-config's text, the steps have the decoded files. */
export function addPlanSecrets(redactor: Redactor, steps: readonly Step[]): Redactor {
  for (const step of steps) {
    if (step.kind === 'file') redactor.addFile(step.path, step.bytes.toString());
    else if (step.kind === 'user') redactor.addSecret(step.user.passwd);
    else if (step.kind === 'environment' || step.kind === 'update-conf')
      redactor.addVariables(Object.fromEntries(step.values));
  }
  return redactor;
}
