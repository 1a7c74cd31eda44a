// Decides whether more requests fail in a window than in the baseline, beyond what chance explains.
//
// Errors come in bursts, so requests are not independent. The test therefore counts the blocks of ten consecutive
// requests that have a failure, and compares the two counts with Fisher's exact test. With a second window as the
// confirmation, an application that always fails 1% of its requests, alone or in bursts, is called worse in less than
// 0.2% of the comparisons. One that goes from 0 to 2% is found in more than 90%, and from 0 to 5% in more than 99.9%.

/** Whether each request has failed, in the order in which the requests ended. */
export type Outcomes = readonly boolean[];

/** If 2% of the requests fail, this many succeed in a row with a probability of 0.004%. */
export const cleanCount = 500;
/** A window with failures needs more requests, because its share has to be measured. */
export const windowCount = 1_000;

const blockSize = 10;
/** An improvement needs little evidence, because it only delays the verdict by another comparison. */
const significance = { improvement: 0.2, suspicion: 0.05, proof: 0.01 };
/** A window with this many failed blocks need not be full, if it is worse than the baseline. */
const decisiveBlocks = 25;
const shareFactorMin = 1.5;
const saturation = 0.8;
/** Errors are lasting if most parts of a window have some. */
const spread = { parts: 10, failedMin: 6 };

export function endsClean(window: Outcomes): boolean {
  return window.length - 1 - window.lastIndexOf(true) >= cleanCount;
}

/** A window never ends in an outage, unless that already makes it worse. */
export function isComplete(window: Outcomes, baseline?: Outcomes): boolean {
  if (endsClean(window) || (window.length >= windowCount && window.at(-1) === false)) return true;
  const hasManyFailures = countFailedBlocks(window, blockSize) >= decisiveBlocks;
  return baseline !== undefined && hasManyFailures && isWorse(window, baseline);
}

/** Whether so many blocks have a failure that a worse window could hardly have more. */
export function isSaturated(baseline: Outcomes): boolean {
  return (
    countFailedBlocks(baseline, blockSize) > saturation * Math.ceil(baseline.length / blockSize)
  );
}

/** Whether a few requests give a reason to measure a window. */
export function isSuspicious(requests: Outcomes, baseline: Outcomes): boolean {
  if (!baseline.includes(true)) return requests.includes(true);
  return (
    hasHigherShare(requests, baseline) && findPValue(requests, baseline) < significance.suspicion
  );
}

export function isWorse(window: Outcomes, baseline: Outcomes): boolean {
  return hasHigherShare(window, baseline) && findPValue(window, baseline) < significance.proof;
}

/** At a high share nearly every block has a failure, so the shares are compared too. */
export function hasImproved(window: Outcomes, previous: Outcomes): boolean {
  return (
    hasHigherShare(previous, window) || findPValue(previous, window) < significance.improvement
  );
}

/** Whether the window is worse, and not because of a single outage. */
export function isLastinglyWorse(window: Outcomes, baseline: Outcomes): boolean {
  const partSize = Math.max(1, Math.floor(window.length / spread.parts));
  return countFailedBlocks(window, partSize) >= spread.failedMin && isWorse(window, baseline);
}

/** The same share of requests hits more blocks if its failures are spread more evenly, as after a restart they may be. */
function hasHigherShare(window: Outcomes, baseline: Outcomes): boolean {
  const getShare = (outcomes: Outcomes): number => countFailedBlocks(outcomes, 1) / outcomes.length;
  return getShare(window) >= shareFactorMin * getShare(baseline);
}

/** Returns the probability that chance puts at least as many of all failed blocks into `window`. */
function findPValue(window: Outcomes, baseline: Outcomes): number {
  const drawn = Math.ceil(window.length / blockSize);
  const total = drawn + Math.ceil(baseline.length / blockSize);
  const observed = countFailedBlocks(window, blockSize);
  const failed = observed + countFailedBlocks(baseline, blockSize);
  let probability = 0;
  for (let count = observed; count <= Math.min(failed, drawn); count += 1)
    probability += Math.exp(
      logChoose(failed, count) + logChoose(total - failed, drawn - count) - logChoose(total, drawn),
    );
  return probability;
}

function countFailedBlocks(outcomes: Outcomes, size: number): number {
  let count = 0;
  for (let i = outcomes.indexOf(true); i >= 0; i = outcomes.indexOf(true, i - (i % size) + size))
    count += 1;
  return count;
}

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let i = 1; i <= k; i += 1) sum += Math.log((n - k + i) / i);
  return sum;
}
