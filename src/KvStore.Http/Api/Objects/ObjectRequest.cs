using System.Globalization;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Objects;

/// <summary>
/// The parameters of an object request. An invalid one throws, as in ASP.NET, and <see cref="ErrorResponses"/> writes the
/// response.
/// </summary>
internal sealed record ObjectRequest(HttpRequest Http, Key Key, ReadOnlyMemory<byte> Body)
{
    /// <summary>The cluster version.</summary>
    public required int Level { get; init; }

    public ObjectCall Call(string command, Func<Reply, IResult> show, params IEnumerable<ReadOnlyMemory<byte>> arguments) =>
        new(ObjectCalls.Of(command, Key, arguments), show);

    public string? Text(string name) => Http.Query[name];

    public ReadOnlyMemory<byte> Bytes(string name) => QueryBytes.Find(Http.QueryString, name) ?? throw Wrong(name, "given");

    public long Number(string name, long least = long.MinValue, long most = long.MaxValue) =>
        long.TryParse(Text(name), NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) && number >= least
        && number <= most
            ? number
            : throw Wrong(name, least == long.MinValue ? "a whole number of 64 bits" : $"a whole number from {least} to {most}");

    public ReadOnlyMemory<byte> Integer(string name) => ArgumentParser.OfInteger(Number(name));

    public ReadOnlyMemory<byte> Score(string name) =>
        ObjectCalls.Word(ObjectCalls.ScoreOf(Text(name) ?? "") ?? throw Wrong(name, "a number, inf or -inf"));

    public ReadOnlyMemory<byte> EntryId(string name) =>
        StreamId.Parse(Bytes(name).Span)?.ToText() ?? throw Wrong(name, "the ID of an entry, such as 1700000000000-0");

    public bool IsFirst(string name) =>
        Text(name) switch { "first" => true, "last" => false, _ => throw Wrong(name, "first or last") };

    public bool Flag(string name) =>
        Text(name) is { } text
        && (text.Length == 0 || (bool.TryParse(text, out var isSet) ? isSet : throw Wrong(name, "true or false")));

    public static BadHttpRequestException Wrong(string name, string wanted) => new($"The parameter {name} must be {wanted}.");
}
