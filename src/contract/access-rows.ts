import type { CauseMembers, HistoryRow } from './rows.ts';

/** With a request in `by`, `notBefore` is the time of that request. Otherwise the change came about between two listings, at these two times. */
export interface AccessChangeMembers extends Pick<HistoryRow, 'clusterId' | 'notBefore' | 'notAfter'> {
  /** The accepted request; null where the capture lacks it. */
  readonly by: Omit<CauseMembers, 'op' | 'value' | 'valueRedacted'> | null;
  /** `none`: it was already so. `unknown`: the capture doesn't show how it was before. */
  readonly effect: 'changed' | 'none' | 'unknown';
}

/** An ACL was created or deleted. */
export interface AclChangeRow extends AccessChangeMembers {
  readonly type: 'aclChange';
  readonly op: 'CREATE' | 'DELETE';
  readonly acl: {
    readonly resourceTypeName: string;
    /** Null for any resource of the type. */
    readonly resourceName: string | null;
    readonly patternTypeName: 'LITERAL' | 'PREFIXED';
    /** Null for any principal. */
    readonly principal: string | null;
    /** Null for any host. */
    readonly address: string | null;
    readonly operationName: string;
    readonly permissionTypeName: string;
  };
}

export interface QuotaValue {
  /** A number, as text like the value of a config; null where it isn't set or isn't known. */
  readonly value: string | null;
  /** Null where the capture doesn't show it. */
  readonly isSet: boolean | null;
}

/** A quota was set or removed. */
export interface QuotaChangeRow extends AccessChangeMembers {
  readonly type: 'quotaChange';
  /** Whom the quota is for. Null is the default for all users, client ids or addresses. */
  readonly entity: { readonly user?: string | null; readonly clientId?: string | null; readonly address?: string | null };
  readonly key: string;
  readonly from: QuotaValue;
  readonly to: QuotaValue;
}

/** The rows of `kafka-dissect timeline` about ACLs and quotas. */
export type AccessChangeRow = AclChangeRow | QuotaChangeRow;
