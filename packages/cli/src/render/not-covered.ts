// Shortens the list of what a check did not cover to one line.

const fullLengthMax = 90;
const subjectsLengthMax = 60;
/** Nearly every run has entries with these reasons, so the summary prefers the other entries. */
const routineReasons = /\((?:not requested|the run ended early|the run was too short)\)/g;
const routineMarker = '\0';
const innermostParentheses = / ?\([^()]*\)/g;

/** `text` has entries such as "kill, pause (not requested)". It is parsed, because saved results have only this form. */
export function summarizeNotCovered(text: string): string {
  if (text.length <= fullLengthMax) return text;
  const allSubjects = removeReasons(text.replaceAll(routineReasons, routineMarker))
    .split('; ')
    .sort((a, b) => Number(a.endsWith(routineMarker)) - Number(b.endsWith(routineMarker)))
    .flatMap((entry) => entry.replaceAll(` ${routineMarker}`, '').split(', '));
  const subjects = [...new Set(allSubjects)];
  let count = 1;
  while (
    count < subjects.length &&
    subjects.slice(0, count + 1).join(', ').length <= subjectsLengthMax
  )
    count += 1;
  const remainderNote = count === subjects.length ? '' : ` and ${subjects.length - count} more`;
  return `${subjects.slice(0, count).join(', ')}${remainderNote}; --verbose has the details`;
}

/** A reason may quote an error that has parentheses of its own. */
function removeReasons(text: string): string {
  return text.replaceAll(innermostParentheses, '').replaceAll(innermostParentheses, '');
}
