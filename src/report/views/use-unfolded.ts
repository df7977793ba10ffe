import { useState } from 'preact/hooks';
import { useReport } from '../context.ts';

/** Whether the list with this id is unfolded. It stays so while the reader visits other pages of the report. */
export function useUnfolded(id: string): [boolean, (isUnfolded: boolean) => void] {
  const { unfoldedIds } = useReport();
  const [, setRenderCount] = useState(0);

  function setUnfolded(isUnfolded: boolean): void {
    if (isUnfolded) unfoldedIds.add(id);
    else unfoldedIds.delete(id);
    setRenderCount((count) => count + 1);
  }

  return [unfoldedIds.has(id), setUnfolded];
}
