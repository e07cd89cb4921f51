namespace KvStore.Redis.Server.Scripts;

/// <summary>This node's cached scripts and the cluster's function libraries. Sizes are those of the source text.</summary>
internal readonly record struct ScriptUsage(int Scripts, long ScriptBytes, int Libraries, int Functions, long LibraryBytes);
