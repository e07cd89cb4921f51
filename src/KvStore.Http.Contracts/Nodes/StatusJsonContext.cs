using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Nodes;

/// <summary>
/// Generated metadata for the status, which nearly every command of kv reads first. Precompiled, it takes half the time of
/// reflection. The other records are small, and gain little.
/// </summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(NodeStatus))]
[JsonSerializable(typeof(StatusOrigin))]
internal sealed partial class StatusJsonContext : JsonSerializerContext;
