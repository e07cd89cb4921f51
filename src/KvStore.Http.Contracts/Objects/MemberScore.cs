using System.Text.Json;
using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Objects;

/// <summary>The score of a member of a sorted set. An infinite one is a string, because JSON has no number for it.</summary>
[JsonConverter(typeof(Converter))]
internal sealed record MemberScore(double Value)
{
    public const string Highest = "inf", Lowest = "-inf";

    public sealed class Converter : JsonConverter<MemberScore>
    {
        public override MemberScore Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType != JsonTokenType.String) return new MemberScore(reader.GetDouble());
            return reader.GetString() switch
            {
                Highest => new MemberScore(double.PositiveInfinity),
                Lowest => new MemberScore(double.NegativeInfinity),
                _ => throw new JsonException($"A score is a number, {Highest} or {Lowest}."),
            };
        }

        public override void Write(Utf8JsonWriter writer, MemberScore value, JsonSerializerOptions options)
        {
            if (double.IsFinite(value.Value)) writer.WriteNumberValue(value.Value);
            else writer.WriteStringValue(value.Value > 0 ? Highest : Lowest);
        }
    }
}
