// Explains why a check of a service cannot pass even if its history is correct, and what the user can change.
import type { ServiceRun } from '@corral/check/service';

const remedies = {
  bypass:
    'connect to the "addresses" in each request, and report "ok" only after the service has responded; a temporary cluster has fixed ports only with --keep-ports',
  'failed-requests': "see client.log for the client's errors",
  'few-writes': 'increase --rate or --clients',
};

export function describeMissingEvidence({
  bypass,
  trafficGaps,
  anomalies,
  runError,
}: Pick<ServiceRun, 'bypass' | 'trafficGaps' | 'anomalies' | 'runError'>): string | undefined {
  // A failure cuts the traffic short, so advice on the traffic would mislead.
  const gaps = anomalies.length === 0 && runError === undefined ? trafficGaps : [];
  const texts = [
    ...(bypass === undefined ? [] : [bypass, remedies.bypass]),
    ...gaps.flatMap(({ kind, reason }) => [reason, remedies[kind]]),
  ];
  return texts.length === 0 ? undefined : texts.join('; ');
}
