// The file that Ginkgo writes with -ginkgo.json-report, as far as we read it.
import { rmSync } from 'node:fs';
import { readOutput, rethrowIfTooLarge } from '../files.js';

export type Location = {
  readonly FileName?: string;
  readonly LineNumber?: number;
  readonly FullStackTrace?: string;
};

type Moment = { readonly Time?: string };

export type Failure = {
  readonly Message: string;
  readonly Location: Location;
  readonly TimelineLocation?: Moment;
  readonly ForwardedPanic?: string;
  readonly FailureNodeType?: string;
  readonly ProgressReport?: {
    readonly CurrentStepText?: string;
    readonly Goroutines?: readonly {
      readonly IsSpecGoroutine: boolean;
      readonly Stack: readonly { readonly Filename: string; readonly Line: number }[] | null;
    }[];
  };
  readonly AdditionalFailure?: { readonly Failure: Failure };
};

/** Of a spec, or of a node of the suite such as BeforeSuite. */
export type SpecReport = {
  readonly ContainerHierarchyTexts: readonly string[] | null;
  readonly ContainerHierarchyLocations: readonly Location[] | null;
  readonly LeafNodeType: string;
  readonly LeafNodeLocation: Location;
  readonly LeafNodeText: string;
  readonly State: string;
  readonly NumAttempts: number;
  readonly MaxMustPassRepeatedly?: number;
  readonly Failure?: Failure;
  readonly SpecEvents?: readonly {
    readonly SpecEventType: string;
    readonly NodeType?: string;
    readonly TimelineLocation: Moment;
  }[];
};

export type Report = {
  readonly SuiteDescription: string;
  readonly SpecialSuiteFailureReasons: readonly string[] | null;
  readonly SuiteConfig: { readonly FocusStrings: readonly string[] | null };
  readonly SpecReports: readonly SpecReport[];
};

/** Removes the file, which has the stacks of every probe. Undefined if it is missing or incomplete. */
export function takeReport(file: string): Report | undefined {
  try {
    const [report] = JSON.parse(readOutput(file)) as Partial<Report>[];
    if (report?.SuiteConfig === undefined) return undefined;
    return { ...(report as Report), SpecReports: report.SpecReports ?? [] };
  } catch (error) {
    rethrowIfTooLarge(error);
    return undefined;
  } finally {
    rmSync(file, { force: true });
  }
}

export function parseTime(moment: Moment | undefined): number | undefined {
  const time = Date.parse(moment?.Time ?? '');
  // Go's zero time is in the year 1.
  return time > 0 ? time : undefined;
}
