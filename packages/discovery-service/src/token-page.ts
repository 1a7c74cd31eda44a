// Renders a token's status page for browsers. It shows which members have registered, how many are
// missing, and which registered too late.
import type { Registration } from './tokens.js';
import { classifyRegistrations } from './tokens.js';

export function renderTokenPage(page: {
  readonly token: string;
  readonly size: number;
  readonly registrations: readonly Registration[];
}): string {
  const { members, late, missing } = classifyRegistrations(page.size, page.registrations);
  const renderRow = (registration: Registration, position: string): string =>
    `<tr><td>${position}</td><td>${escapeHtml(registration.id)}</td><td>${escapeHtml(registration.value)}</td></tr>`;
  const rows = [
    ...members.map((registration, i) => renderRow(registration, String(i + 1))),
    ...late.map((registration) => renderRow(registration, 'late')),
  ].join('\n');
  const state =
    missing === 0
      ? 'The cluster is complete. Any further machine runs as a proxy (or exits, with ' +
        '<code>--discovery-fallback=exit</code>).'
      : `Waiting for ${missing} more. The registered machines start when the cluster is complete.`;
  const lateNote =
    late.length === 0
      ? ''
      : '<p>Machines marked "late" registered after the cluster was complete; they run as ' +
        'proxies.</p>';
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Token ${escapeHtml(page.token)}</title></head>
<body><h1>Token ${escapeHtml(page.token)}</h1>
<p>Members: ${members.length} of ${page.size}. ${state}</p>
<table border="1"><tr><th>position</th><th>member ID</th><th>name and peer URLs</th></tr>
${rows}
</table>
${lateNote}
<p>A token can bootstrap only one cluster, once. A machine that lost its data cannot register again:
remove the member from the running cluster, then add it as a new member.</p>
</body></html>
`;
}

function escapeHtml(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
}
