using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// An application's JSON options, extended so that more types are read back as they were written, and what is known about each
/// type. There is one for each instance of the options, because building contracts is slow. Thread-safe.
/// </summary>
internal sealed class JsonContracts
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonContracts> ByOptions = [];

    private readonly ConcurrentDictionary<Type, Loss?> _losses = [];
    private readonly ConcurrentDictionary<Type, HiddenState> _hidden = [];
    private readonly ConcurrentDictionary<Type, (JsonPropertyInfo Property, string Name)[]> _members = [];

    private JsonContracts(JsonSerializerOptions given)
    {
        var resolver = given.TypeInfoResolver ?? JsonSerializerOptions.Default.TypeInfoResolver;
        Options = new JsonSerializerOptions(given)
        {
            IncludeFields = true,
            // A table does not keep the order of an item's attributes.
            AllowOutOfOrderMetadataProperties = true,
            TypeInfoResolver = resolver?.WithAddedModifier(MemberSetters.AddTo).WithAddedModifier(StackOrder.AddTo),
        };
        Options.Converters.Add(new BigIntegerConverter());
        Options.MakeReadOnly();
    }

    public JsonSerializerOptions Options { get; }

    public static JsonContracts Of(JsonSerializerOptions given) => ByOptions.GetValue(given, static given => new(given));

    /// <summary>Returns the contract of a type or, for a nullable value type, of its underlying type.</summary>
    public JsonTypeInfo For(Type type) => Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>Returns what no value of a type would keep, or null.</summary>
    public Loss? LossOf(Type type) =>
        _losses.GetOrAdd(type, static (type, self) => new ContractCheck(self).Find(type, TypeNames.Of(type)), this);

    /// <summary>Returns the members that are written and read. Those with a converter are trusted, and left out.</summary>
    public (JsonPropertyInfo Property, string Name)[] CheckedMembersOf(JsonTypeInfo contract) => _members.GetOrAdd(
        contract.Type,
        static (_, contract) =>
        [
            .. contract.Properties.Where(property => MemberSetters.IsRestored(property) && property.CustomConverter is null)
                .Select(property => (property, TypeNames.Of(property))),
        ],
        contract);

    public HiddenState HiddenStateOf(JsonTypeInfo contract) =>
        _hidden.GetOrAdd(contract.Type, static (_, contract) => new HiddenState(contract), contract);
}
