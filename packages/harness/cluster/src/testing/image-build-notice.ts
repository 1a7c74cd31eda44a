// Explains why a test is slow while its node image is being built.
import type { Progress } from '../model/planner/up-options.js';

/** Matches the steps of an image build that can take long, and no step of a boot. */
const slowStepPattern = /^(pull|download|debian|packages|image (node|lock))$/;

export function announceImageBuild(progress: Progress): void {
  if (progress.kind !== 'step' || progress.state !== 'started') return;
  if (!slowStepPattern.test(progress.name)) return;
  process.stderr.write(
    `corral: building the node image (${progress.name}); the first build takes minutes\n`,
  );
}
