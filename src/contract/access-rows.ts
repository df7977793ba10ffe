import type { CauseMembers, HistoryRow } from './rows.ts';

/**
 * If `by` has a request, `notBefore` is the time of that request. Otherwise the change happened between two listings, at `notBefore` and
 * `notAfter`.
 */
export interface AccessChangeMembers extends Pick<HistoryRow, 'clusterId' | 'notBefore' | 'notAfter'> {
  /** The accepted request that made the change; null if it isn't in the capture. */
  readonly by: Omit<CauseMembers, 'op' | 'value' | 'valueRedacted'> | null;
  /** `none`: the ACL or quota was already in that state. `unknown`: the capture doesn't show the earlier state. */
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

/** The state of a quota before or after a change. */
export interface QuotaValue {
  /** The quota as a string, like the value of a config; null if it isn't set or isn't known. */
  readonly value: string | null;
  /** Whether the quota is set; null if the capture doesn't show that. */
  readonly isSet: boolean | null;
}

/** A quota was set or removed. */
export interface QuotaChangeRow extends AccessChangeMembers {
  readonly type: 'quotaChange';
  /** The entity that the quota applies to. A null name means the default for all users, client ids or addresses. */
  readonly entity: { readonly user?: string | null; readonly clientId?: string | null; readonly address?: string | null };
  readonly key: string;
  readonly from: QuotaValue;
  readonly to: QuotaValue;
}

/** The rows of `kafka-dissect timeline` about ACLs and quotas. */
export type AccessChangeRow = AclChangeRow | QuotaChangeRow;
