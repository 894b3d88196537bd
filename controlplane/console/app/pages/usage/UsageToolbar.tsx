import type { ReactNode } from "react";
import { useFilter } from "../../api/search";
import { DownloadButton } from "../../ui/DownloadButton";
import { CONTROL } from "../../ui/Field";
import { Select } from "../../ui/fields";
import { Toolbar } from "../../ui/Page";
import type { MeterName } from "./meters";
import { PERIOD_CHOICES, type Period, periodOf, rangeOf } from "./periods";
import type { UsageSource } from "./source";

export function usePeriod(): Period {
  const [[name], [firstDay], [lastDay]] = [useFilter("period"), useFilter("from"), useFilter("to")];
  return periodOf(name, firstDay, lastDay, Date.now());
}

interface Props {
  source: UsageSource;
  /** The file has a row for each tenant, sorted by this meter. Without it, it has a row for each step. */
  sort?: MeterName;
  /** Further filters. */
  children?: ReactNode;
}

/** Chooses the period, and saves its usage as a file. */
export function UsageToolbar({ source, sort, children }: Props): ReactNode {
  const period = usePeriod();
  const [, setName] = useFilter("period");
  return (
    <Toolbar>
      <Select aria-label="Period" choices={PERIOD_CHOICES} value={period.name} onChange={setName} />
      {period.name === "days" && (
        <>
          <DayInput label="Start date" param="from" day={period.firstDay} />
          <DayInput label="End date" param="to" day={period.lastDay} />
        </>
      )}
      {children}
      <div className="sm:ml-auto">
        <DownloadButton
          fileName={`${source.name}-usage${sort ? "-by-tenant" : ""}.csv`}
          open={(api) => source.download(api, { ...rangeOf(period, Date.now()), sort })}
        >
          Download CSV
        </DownloadButton>
      </div>
    </Toolbar>
  );
}

/** While a year is typed, the input passes through years such as 0002. These do not get into the address. */
function DayInput({ label, param, day }: { label: string; param: string; day: string }): ReactNode {
  const [, setDay] = useFilter(param);
  return (
    <input
      type="date"
      aria-label={label}
      min="2000-01-01"
      max="2999-12-31"
      required
      className={`${CONTROL} h-8 max-w-36`}
      defaultValue={day}
      onChange={({ target }) => target.validity.valid && setDay(target.value)}
    />
  );
}
