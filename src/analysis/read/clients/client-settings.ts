import type { SettingKey } from '../../../wording/profile-settings.ts';
import type { Profile } from '../../model/clients/profile.ts';
import type { Model } from '../../model/model.ts';

/** Settings by the Java client's config key. A value is null or undefined if the request doesn't have it. */
export type Settings = { readonly [Key in SettingKey]?: string | number | null | undefined };

/** Adds the settings that have a value to a client's profile. */
export function recordSettings(model: Model, profile: Profile, settings: Settings): void {
  for (const [key, value] of Object.entries(settings))
    if (value !== null && value !== undefined && value !== '') model.profiles.recordSetting(profile, key as SettingKey, value);
}
