namespace KvStore.Node.Settings;

/// <summary>A setting given individually, not in a file.</summary>
/// <param name="Path">The setting's path.</param>
/// <param name="Hocon">Its value, as HOCON.</param>
/// <param name="Origin">Its source, for error messages.</param>
internal sealed record SettingOverride(string Path, string Hocon, string Origin);
