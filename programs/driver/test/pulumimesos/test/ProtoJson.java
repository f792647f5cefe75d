package pulumimesos.test;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Converts between JSON and the arguments of drivers and schedulers. Bytes are in base64. */
final class ProtoJson {
    private ProtoJson() {}

    static Object toJson(Object value) {
        if (value instanceof Message) {
            Map<String, Object> fields = new TreeMap<>();
            ((Message) value).getAllFields().forEach((field, inner) -> fields.put(field.getName(), toJson(inner)));
            return fields;
        }
        if (value instanceof List) {
            return ((List<?>) value).stream().map(ProtoJson::toJson).collect(Collectors.toList());
        }
        if (value instanceof ByteString) {
            return ((ByteString) value).toByteArray();
        }
        return value instanceof EnumValueDescriptor ? value.toString() : value;
    }

    static Object fromJson(JsonNode json, Type type) throws ReflectiveOperationException, IOException {
        if (type instanceof ParameterizedType) {
            List<Object> items = new ArrayList<>();
            for (JsonNode item : json) {
                items.add(fromJson(item, ((ParameterizedType) type).getActualTypeArguments()[0]));
            }
            return items;
        }
        Class<?> target = (Class<?>) type;
        if (!Message.class.isAssignableFrom(target)) {
            return new ObjectMapper().treeToValue(json, target);
        }
        return build((Message.Builder) target.getMethod("newBuilder").invoke(null), json);
    }

    private static Message build(Message.Builder builder, JsonNode json) throws IOException {
        for (FieldDescriptor field : builder.getDescriptorForType().getFields()) {
            JsonNode value = json.path(field.getName());
            if (field.isRepeated()) {
                for (JsonNode item : value) {
                    builder.addRepeatedField(field, fieldValue(builder, field, item));
                }
            } else if (!value.isMissingNode()) {
                builder.setField(field, fieldValue(builder, field, value));
            }
        }
        return builder.build();
    }

    private static Object fieldValue(Message.Builder parent, FieldDescriptor field, JsonNode json) throws IOException {
        switch (field.getJavaType()) {
            case MESSAGE:
                return build(parent.newBuilderForField(field), json);
            case ENUM:
                return field.getEnumType().findValueByName(json.asText());
            case BYTE_STRING:
                return ByteString.copyFrom(json.binaryValue());
            case BOOLEAN:
                return json.asBoolean();
            case DOUBLE:
                return json.asDouble();
            case INT:
                return json.asInt();
            case LONG:
                return json.asLong();
            default:
                return json.asText();
        }
    }
}
