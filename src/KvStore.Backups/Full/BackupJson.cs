using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Full;

/// <summary>
/// The JSON encoding of manifests and checkpoint descriptions. Invalid input causes a <see cref="JsonException"/>.
/// </summary>
internal static class BackupJson
{
    public static JsonSerializerOptions Options { get; } = ReadOnly(new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters =
        {
            new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false),
            new WrittenAs<NodeId, string>(id => id.ToString(), NodeOf),
            new WrittenAs<ClusterId, string>(id => id.ToString(), ClusterOf),
            new WrittenAs<BucketName, string>(name => name.Value, BucketName.Create),
            new WrittenAs<RingEpoch, string>(epoch => epoch.ToString(), EpochOf),
            new WrittenAs<Ring, RingDocument>(RingDocument.Of, document => document.ToRing()),
            new WrittenAs<ImmutableArray<Ring>, RingStep[]>(RingStep.Pack, RingStep.Unpack),
            new WrittenAs<PartitionSet, byte[]>(set => set.ToBytes(), PartitionSet.FromBytes),
        },
    });

    /// <summary>ASP.NET Core modifies options that are still mutable, which throws if another request is using them.</summary>
    private static JsonSerializerOptions ReadOnly(JsonSerializerOptions options)
    {
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }

    public static NodeId NodeOf(string text) =>
        NodeId.TryParse(text, out var id) ? id : throw new FormatException("An id has 32 hexadecimal digits.");

    public static ClusterId ClusterOf(string text) => new(NodeOf(text).High, NodeOf(text).Low);

    public static RingEpoch EpochOf(string text) => text.Split('.') is [var generation, var number]
        ? new RingEpoch(uint.Parse(generation, CultureInfo.InvariantCulture), ulong.Parse(number, CultureInfo.InvariantCulture))
        : throw new FormatException("An epoch is two numbers with a dot between them.");

    private sealed class WrittenAs<T, TWritten>(Func<T, TWritten> write, Func<TWritten, T> read) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return read(JsonSerializer.Deserialize<TWritten>(ref reader, options) ?? throw new JsonException());
            }
            catch (Exception e) when (e is ArgumentException or FormatException or OverflowException)
            {
                throw new JsonException(e.Message, e);
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, write(value), options);
    }
}
